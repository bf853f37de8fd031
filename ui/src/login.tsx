// The sign-in form: a separate page, so that unauthenticated clients receive nothing else.

import { render } from "preact";
import { useEffect, useState } from "preact/hooks";

import { Notice } from "./parts/notice";
import {
  beginSso,
  fetchMethods,
  finishSso,
  goTo,
  hasReturnedFromProvider,
  type LoginMethods,
  signIn,
  wantedPage,
} from "./sign_in";
import { chosenTheme, systemTheme } from "./theme";
import "./style/base.css";
import "./style/card.css";
import "./style/forms.css";
import "./style/login.css";

function LoginForm({ methods, firstProblem }: { methods: LoginMethods; firstProblem: string | null }) {
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState(firstProblem);
  // The Back button at the provider restores this page as it was left.
  useEffect(() => addEventListener("pageshow", () => setBusy(false)), []);
  const attempt = async (step: Promise<string | null>) => {
    setBusy(true);
    setProblem(null);
    const reason = await step;
    setProblem(reason);
    setBusy(reason === null);
  };
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    return attempt(signIn(String(form.get("user")), String(form.get("password"))));
  };
  const ssoUrl = methods.sso_login_url;
  return (
    <main class="login card">
      <h1>
        <img src="./icon.svg" alt="" width="32" height="32" />
        Akrida
      </h1>
      {problem !== null && <Notice kind="problem">{problem}</Notice>}
      {ssoUrl !== null && (
        <button type="button" class="main sso" disabled={isBusy} onClick={() => attempt(beginSso(ssoUrl))}>
          Use single sign-on
        </button>
      )}
      {!methods.has_passwords && ssoUrl === null && (
        <Notice kind="hint">Only pipelines can authenticate here: the masters have no accounts for people.</Notice>
      )}
      {methods.has_passwords && (
        <form onSubmit={submit}>
          <label>
            User
            <input name="user" autocomplete="username" required autofocus={ssoUrl === null} />
          </label>
          <label>
            Password
            <input name="password" type="password" autocomplete="current-password" required />
          </label>
          <button type="submit" class={ssoUrl === null ? "main" : undefined} disabled={isBusy}>
            {isBusy ? "Signing in…" : "Sign in"}
          </button>
        </form>
      )}
    </main>
  );
}

async function showForm(firstProblem: string | null) {
  const root = document.getElementById("login");
  if (root !== null) {
    render(<LoginForm methods={await fetchMethods()} firstProblem={firstProblem} />, root);
  }
}

document.documentElement.dataset.theme = chosenTheme() ?? systemTheme();

if (hasReturnedFromProvider()) {
  const problem = await finishSso();
  if (problem !== null) {
    await showForm(problem);
  }
} else if ((await fetch("api/v1/session").catch(() => null))?.ok) {
  // A link from another site leads here even if the user is signed in, because browsers then withhold the session cookie.
  goTo(wantedPage());
} else {
  await showForm(null);
}
