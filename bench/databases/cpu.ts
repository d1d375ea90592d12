import { readFileSync } from 'node:fs';

/** Of the whole host, without idle time, I/O waits and stolen time. */
export function cpuSeconds(): number {
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0] = readFileSync('/proc/stat', 'utf8')
    .match(/\d+/g)!
    .map(Number);
  return (user + nice + system + irq + softirq) / 100;
}
