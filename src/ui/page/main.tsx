import '../../report/base.css';
import '../../report/lanes.css';
import './frame.css';
import './views.css';
import { render } from 'preact';
import { App } from './app.tsx';
import { signIn } from './session.ts';

await signIn();
// A new link that is pasted into this tab changes only the fragment.
addEventListener('hashchange', async () => (await signIn()) && location.reload());
render(<App />, document.body);
