import { renderReport } from '../../../report/index.ts';
import type { Report } from '../report.ts';
import { htmlReportOf } from './html-report.ts';

/** The report as one self-contained HTML file. */
export const printHtml = (report: Report): string => renderReport(htmlReportOf(report));
