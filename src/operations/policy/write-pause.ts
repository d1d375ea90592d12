// A member that is saved before its stop refuses writes for a limited time, which has to last until it has ended.

/** Time for the request to reach the kubelet, on top of the grace period. */
export const MARGIN_SECONDS = 15;

/** Whether so much of the margin has passed that the member must be saved again before its stop is requested. */
export const isSaveOutdated = (savedAt: number, now: number): boolean => now - savedAt > (1000 * MARGIN_SECONDS) / 2;
