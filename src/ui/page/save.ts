import { htmlFile } from '../../report/document.ts';
import { currentParameters } from './address.ts';

const FILTERS = ['namespace', 'search', 'node', 'zone'];

/** Downloads what is on screen as one HTML file, without scripts, controls or links. */
export function savePage(note: string): void {
  const main = document.querySelector('main')!.cloneNode(true) as HTMLElement;
  for (const control of main.querySelectorAll('button, form, nav, .live-only')) control.remove();
  for (const link of main.querySelectorAll('a')) link.removeAttribute('href');
  const filters = Object.entries(currentParameters()).filter(([name]) => FILTERS.includes(name));
  const textContent = `Filtered by ${filters.map(([name, value]) => `${name} "${value}"`).join(' and ')}. The rest of the cluster is not shown.`;
  if (filters.length > 0)
    main.prepend(Object.assign(document.createElement('p'), { className: 'notice', textContent }));
  main.append(Object.assign(document.createElement('p'), { className: 'dim', textContent: note }));
  const rules = [...document.styleSheets].flatMap((sheet) => [...sheet.cssRules].map(({ cssText }) => cssText));
  const html = htmlFile(document.querySelector('title')!.outerHTML, rules.join('\n'), main.outerHTML);
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([html], { type: 'text/html' }));
  link.download = `perdure${[location.pathname, ...filters.flat()].join('-').replace(/\W+/g, '-').replace(/-$/, '')}.html`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
