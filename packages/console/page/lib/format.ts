/** Numbers, sizes and times in the user's language. */
import { language, t } from './preferences.ts';

export function count(value: number): string {
  return value.toLocaleString(language.value, { maximumFractionDigits: value < 10 ? 1 : 0 });
}

export function keyCount(value: number): string {
  return t(`${count(value)} ${value === 1 ? 'key' : 'keys'}`, `${count(value)} 个键`);
}

/** In powers of ten, as the command line prints them. */
export function size(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${count(bytes / 1000 ** power)} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}`;
}

export function milliseconds(value: number): string {
  return `${value < 1 ? Number(value.toFixed(2)) : count(value)} ms`;
}

/** The two largest units: `2h 5m`. */
export function duration(totalSec: number): string {
  const whole = Math.max(0, Math.round(totalSec));
  const parts = [
    [Math.floor(whole / 86_400), t('d', '天')],
    [Math.floor(whole / 3600) % 24, t('h', '时')],
    [Math.floor(whole / 60) % 60, t('m', '分')],
    [whole % 60, t('s', '秒')],
  ] as const;
  const first = parts.findIndex(([value], at) => value > 0 || at === 3);
  return parts
    .slice(first, first + 2)
    .filter(([value], at) => value > 0 || at === 0)
    .map(([value, unit]) => `${value}${unit}`)
    .join(' ');
}

export function dateTime(time: Date): string {
  return time.toLocaleString(language.value, { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' });
}

export function clockTime(time: Date): string {
  return time.toLocaleTimeString(language.value, { hourCycle: 'h23' });
}
