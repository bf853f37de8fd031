import { useEffect, useState } from "preact/hooks";

import { act, actOnce, problemOf } from "../api";
import { useIdentity } from "../identity";
import { Facts } from "../parts/facts";
import { Field, useAction } from "../parts/form";
import { Notice } from "../parts/notice";
import type { Device } from "../schemas.generated";

type Asking = Device & { code: string };

/** Confirms `akrida login`. A link brings the code, and only the button grants anything. */
export function DevicePage({ code }: { code: string }) {
  const [asking, setAsking] = useState<Asking | null>(null);
  const [problemOfLink, setProblemOfLink] = useState<string | null>(null);
  const find = async (code: string) => {
    setProblemOfLink(null);
    setAsking({ ...((await act("api/v1/login/device/show", { code })) as Device), code: code.toUpperCase() });
  };
  const [isBusy, refusal, submit] = useAction((form) => find(String(form.get("code"))));
  useEffect(() => {
    if (code !== "") {
      find(code).catch((error: unknown) => setProblemOfLink(problemOf(error)));
    }
  }, []);
  const problem = refusal ?? problemOfLink;
  return (
    <section class="card">
      {asking === null ? (
        <form class="line" onSubmit={submit}>
          <Field label="The code that akrida login shows" name="code" value={code} maxLength={20} required />
          <button type="submit" class="main" disabled={isBusy}>
            Continue
          </button>
          {problem !== null && <Notice kind="problem">{problem}</Notice>}
        </form>
      ) : (
        <Confirmation asking={asking} />
      )}
    </section>
  );
}

function Confirmation({ asking: { code, machine, from } }: { asking: Asking }) {
  const identity = useIdentity();
  const [isConfirmed, setConfirmed] = useState(false);
  const [isBusy, refusal, submit] = useAction(async () => {
    await actOnce("api/v1/login/device/confirm", { code });
    setConfirmed(true);
  });
  if (isConfirmed) {
    return <Notice kind="hint">{machine} is signed in. You can close this page.</Notice>;
  }
  return (
    <form onSubmit={submit}>
      <Facts
        of={[
          ["Code", code],
          ["Machine", machine],
          ["Address", from],
          ["Will act as", identity === null ? "you" : `${identity.name} (${identity.role})`],
        ]}
      />
      <p>
        Confirm only if you have just run <code>akrida login</code> yourself, and it shows this code. Otherwise, close
        this page.
      </p>
      <button type="submit" class="main" disabled={isBusy}>
        Confirm
      </button>
      {refusal !== null && <Notice kind="problem">{refusal}</Notice>}
    </form>
  );
}
