// What the recovery from a NOSPACE alarm achieves. `disk` is that of the cluster status.
import { query } from './api.js';
import { size } from './text.js';

// A write is refused if it would exceed the quota, so a store is full before it reaches the quota.
const HEADROOM_RATIO = 0.05;
const HEADROOM_BYTES_MAX = 16 << 20;

/** Returns {currentBytes, historyBytes} for all keys. It needs the root role. */
export async function measureHistory(signal) {
  const sizes = { currentBytes: 0, historyBytes: 0 };
  for (let from; from !== null; ) {
    const page = await query('history-size', { from }, signal);
    sizes.currentBytes += page.currentBytes;
    sizes.historyBytes += page.historyBytes;
    from = page.next;
  }
  return sizes;
}

/** Estimates the bytes that a full compaction frees. A backend may compress its records, and it also stores other data. */
export const reclaimable = ({ inUse }, { currentBytes, historyBytes }) =>
  historyBytes * Math.min(1, inUse / Math.max(1, currentBytes + historyBytes));

/** Returns the bytes that the store still lacks for further writes once it has freed some, or 0. */
export const shortfall = ({ inUse, quota }, freed = 0) =>
  quota > 0 ? Math.max(0, inUse - freed + Math.min(HEADROOM_RATIO * quota, HEADROOM_BYTES_MAX) - quota) : 0;

export const describeUsage = ({ inUse, quota }) => `This member uses ${size(inUse)}${quota > 0 ? ` of its quota of ${size(quota)}` : ''}`;

export const describeShortfall = bytes => `Delete keys with at least ${size(bytes)}, or raise --quota-backend-bytes.`;

export function describeForecast(disk, sizes) {
  const freed = reclaimable(disk, sizes);
  const missing = shortfall(disk, freed);
  const outlook = missing ? `, which is not enough. ${describeShortfall(missing)}` : '.';
  return `${describeUsage(disk)}. Recover space frees about ${size(freed)} of history${outlook}`;
}
