/** The language and the theme. They follow the browser until the user chooses. */
import { effect, type Signal, signal } from '@preact/signals';

export const language: Signal<string> = signal(
  localStorage.getItem('language') ?? (navigator.language.startsWith('zh') ? 'zh' : 'en'),
);
export const theme: Signal<string> = signal(
  localStorage.getItem('theme') ?? (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'),
);

effect(() => {
  document.documentElement.lang = language.value === 'zh' ? 'zh-CN' : 'en';
  document.documentElement.dataset.theme = theme.value;
});

export function choose(name: 'language' | 'theme', value: string): void {
  ({ language, theme })[name].value = value;
  localStorage.setItem(name, value);
}

/** A text in the user's language. Both stand where they are used, so neither can be forgotten. */
export function t(english: string, chinese: string): string {
  return language.value === 'zh' ? chinese : english;
}
