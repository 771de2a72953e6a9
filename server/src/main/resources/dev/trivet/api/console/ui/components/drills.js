// Each stack's last drill: whether it has started from its backup.
import { h } from "preact";
import { duration, relativeTime } from "../lib/format.js";
import { Name } from "./basics.js";

/** @param {{drills: import("../lib/api.js").Message[]}} props */
export function Drills({ drills }) {
  return drills.map(({ stack, backupId, failure, restoreMillis, endedMillis }) =>
    h(
      "p",
      { class: failure ? "notice warning" : "notice ok" },
      "Stack ",
      h(Name, { text: stack }),
      ` ${failure ? "failed" : "passed"} its drill ${relativeTime(endedMillis)}`,
      backupId && `, with backup ${backupId}`,
      failure ? ": " : `. The restore took ${duration(Math.ceil(Number(restoreMillis) / 1000))}.`,
      failure && h(Name, { text: failure }),
    ),
  );
}
