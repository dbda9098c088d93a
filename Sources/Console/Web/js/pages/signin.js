// The form that stands in for any page until the reader is known. It shows nothing of the store.

import { get, issuerPage, send } from '../api.js';
import { fill, h, icon } from '../dom.js';

/** @param {URLSearchParams} query */
export async function signin(query) {
  const { hasIssuer } = await get('session');
  const wrong = h(
    'p.red',
    { role: 'alert' },
    query.has('issuer') && "Single sign-on has failed. The server's log says why.",
  );
  const name = h('input', {
    name: 'name',
    required: true,
    autocomplete: 'username',
    autofocus: true,
    autocapitalize: 'none',
    spellcheck: 'false',
  });
  const password = h('input', { name: 'password', required: true, type: 'password', autocomplete: 'current-password' });
  const form = h(
    'form',
    h('p.brand', icon('mark'), 'configsync'),
    h('h1', 'Sign in'),
    wrong,
    h('label', h('span', 'Name'), name),
    h('label', h('span', 'Password'), password),
    h('button.main', 'Sign in'),
    hasIssuer && h('a.button', { href: issuerPage }, 'Use single sign-on'),
    h(
      'p.small.dim',
      'The same name as for ',
      h('code', 'configsync --user'),
      '. With a certificate in this browser you are signed in already.',
    ),
  );
  form.onsubmit = (event) => {
    event.preventDefault();
    send('POST', 'session', { name: name.value, password: password.value }).then(
      () => location.reload(),
      (error) => fill(wrong, error.message),
    );
  };
  return h('.signin', form);
}
