import '../../report/base.css';
import '../../report/lanes.css';
import './frame.css';
import './views.css';
import { render } from 'preact';
import { App } from './app.tsx';
import { signIn } from './session.ts';

await signIn();
// Pasting a new sign-in link into this tab changes only the URL fragment, which does not reload the page. Sign in and
// reload explicitly in that case.
addEventListener('hashchange', async () => (await signIn()) && location.reload());
render(<App />, document.body);
