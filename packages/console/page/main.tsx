import { render } from 'preact';
import { App } from './app.tsx';
import { keepSession } from './lib/session.ts';
import './styles/base.css';
import './styles/shell.css';
import './styles/parts.css';
import './styles/pages.css';

const root = document.getElementById('app')!;
if ('fromBase64' in Uint8Array && 'escape' in RegExp) {
  render(<App />, root);
  void keepSession();
} else root.textContent = 'The console needs Chrome 140, Firefox 134, Safari 18.2 or a later browser.';
