// The sign-in form: a separate page, so that unauthenticated clients receive nothing else.

import { render } from "preact";
import { useState } from "preact/hooks";

import { Notice } from "./parts/notice";
import { chosenTheme, systemTheme } from "./theme";
import "./style/base.css";
import "./style/card.css";
import "./style/forms.css";
import "./style/login.css";

/** Masters hold a request for 5 s while there is no leader. */
const ATTEMPT_MS = 8_000;

function LoginForm() {
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    setBusy(true);
    setProblem(null);
    const reason = await signIn(String(form.get("user")), String(form.get("password")));
    if (reason === null) {
      goOn();
    } else {
      setProblem(reason);
      setBusy(false);
    }
  };
  return (
    <main class="login card">
      <h1>
        <img src="./icon.svg" alt="" width="32" height="32" />
        Akrida
      </h1>
      <form onSubmit={submit}>
        <label>
          User
          <input name="user" autocomplete="username" required autofocus />
        </label>
        <label>
          Password
          <input name="password" type="password" autocomplete="current-password" required />
        </label>
        {problem !== null && <Notice kind="problem">{problem}</Notice>}
        <button type="submit" class="main" disabled={isBusy}>
          {isBusy ? "Signing in…" : "Sign in"}
        </button>
      </form>
    </main>
  );
}

/** Why it did not work; null if it did. */
async function signIn(user: string, password: string): Promise<string | null> {
  try {
    const answer = await fetch("api/v1/login", {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({ user, password }),
      signal: AbortSignal.timeout(ATTEMPT_MS),
    });
    if (answer.ok) {
      return null;
    }
    const { reason } = (await answer.json()) as { reason?: string };
    return reason ?? `unexpected HTTP status ${answer.status}`;
  } catch {
    return "no response from the server: retry in a moment";
  }
}

/** To the page that was wanted, if it is one of this site. What was behind its # is still in the address. */
function goOn() {
  const home = new URL("./", document.baseURI);
  const next = new URL(`./${new URLSearchParams(location.search).get("next") ?? ""}${location.hash}`, home);
  location.replace(next.href.startsWith(home.href) ? next.href : home.href);
}

document.documentElement.dataset.theme = chosenTheme() ?? systemTheme();

// A link from another site leads here even if the user is signed in, because browsers then withhold the session cookie.
const known = await fetch("api/v1/session").catch(() => null);
const root = document.getElementById("login");
if (known?.ok) {
  goOn();
} else if (root !== null) {
  render(<LoginForm />, root);
}
