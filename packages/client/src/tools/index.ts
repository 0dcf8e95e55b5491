/** @quorate/client/tools: what the command line and the console share. It is not a stable API. */
export { jsonField } from '../base/bytes.ts';
export { hasCode, untilAborted } from '../base/waiting.ts';
export { isContenderKey } from '../concurrency/contender-key.ts';
export { inBatches, type KeyWrite, toOp } from '../kv/batches.ts';
export { PERMITS_PREFIX } from '../recipes/permits.ts';
export { SHARDS_PREFIX } from '../recipes/shards/layout.ts';
export { changedLines, type Edit } from './changed-lines.ts';
export {
  type ExportedKey,
  type ExportRecord,
  exportPages,
  leaseName,
  parseExportLine,
} from './export-format.ts';
export { Importer, type ImportStep } from './import.ts';
export { histogramBuckets, metricSeries } from './metrics.ts';
export { type ProxiedStream, proxyStream } from './proxy-stream.ts';
export { startEnvironment } from './start-environment.ts';
