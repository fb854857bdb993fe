let queued: (() => void)[] = []

/** Like `queueMicrotask`, but callbacks that are queued together share one microtask, which costs a fraction of one each. */
export function runSoon(callback: () => void): void {
  if (queued.push(callback) === 1) queueMicrotask(runQueued)
}

function runQueued(): void {
  const callbacks = queued
  queued = []
  for (const callback of callbacks) callback()
}
