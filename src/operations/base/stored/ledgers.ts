// How a ledger is stored. custody/ledger.ts describes it.

import type { KubeObject } from '../../../schema/object.ts';
import { type Decoded, decodeRecord, encodeRecord, type RecordFormat } from './format.ts';

const FORMAT: RecordFormat = { upgrades: [] };

export const encodeLedger = (ledger: object): string => encodeRecord(FORMAT, ledger);

export const decodeLedger = <T>({ data }: KubeObject): Decoded<T> => decodeRecord(FORMAT, data?.custody ?? '{}');
