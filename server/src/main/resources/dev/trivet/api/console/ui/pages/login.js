import { h } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { Button } from "../components/basics.js";
import { isDialogOpen } from "../components/dialog.js";
import { Field, useSubmit } from "../components/field.js";
import { Brand } from "../components/shell.js";
import { Verdict } from "../components/verdict.js";
import { endReason, logIn } from "../lib/cluster.js";
import { useStore } from "../lib/store.js";

/** @param {{verdict?: import("../lib/api.js").Message}} props present while there is no quorum */
export function LoginPage({ verdict }) {
  const form = useRef();
  const reason = useStore(endReason);
  const { onSubmit, isBusy, alert } = useSubmit(({ user, password }) =>
    logIn(user.trim(), password),
  );
  useEffect(() => {
    document.title = "Log in · Trivet";
    form.current.elements.user.focus();
  }, []);
  return h(
    "main",
    { class: "centered" },
    h(Brand),
    verdict && h(Verdict, verdict),
    h(
      "form",
      { class: "card stack login", ref: form, onSubmit, "aria-busy": isBusy },
      h("h1", null, "Log in"),
      reason &&
        h(
          "p",
          { class: "notice warning", role: "status" },
          reason,
          isDialogOpen() && " Log in as the same user to get your open dialog back.",
        ),
      h(Field, { name: "user", label: "User", required: true, autocomplete: "username" }),
      h(Field, {
        name: "password",
        label: "Password",
        type: "password",
        autocomplete: "current-password",
      }),
      alert,
      h(Button, { label: "Log in", type: "submit", kind: "primary", "aria-disabled": isBusy }),
    ),
  );
}
