// Builds the command that imports buckets. Nodes never connect to the source or see its key.
import { h } from "preact";
import { showForm, showResult } from "../components/dialog.js";
import { Command } from "../components/field.js";
import { shellLine } from "../lib/shell-words.js";

export function importBuckets() {
  showForm({
    title: "Import buckets",
    text: "One command copies buckets from MinIO or another S3 server, with their versions and settings. It only reads the source.",
    fields: [
      {
        name: "url",
        label: "Source",
        required: true,
        hint: "Such as https://minio.example.com:9000",
      },
      { name: "buckets", label: "Buckets", hint: "Leave it empty for all of them." },
      { name: "currentOnly", label: "Leave out old versions", type: "checkbox" },
    ],
    action: "Show command",
    async submit(values) {
      showResult(
        "Run the import",
        h(
          "p",
          { class: "muted" },
          "Put the source's key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, on a machine that reaches both servers.",
        ),
        h(Command, { text: importCommand(values) }),
        h("p", { class: "muted" }, "Repeat the command to resume it, or to copy what has changed."),
      );
    },
  });
}

/** @param {Record<string, string>} values */
function importCommand({ url, buckets, currentOnly }) {
  if (!/^https?:\/\/[^\s/@?#]+\/?$/i.test(url.trim())) {
    throw new Error("The source has the form http[s]://HOST[:PORT], without a key or a path.");
  }
  const names = buckets.split(/[\s,]+/).filter(Boolean);
  const invalid = names.find((name) => !/^[a-z0-9][\w.-]*$/i.test(name));
  if (invalid) {
    throw new Error(`${invalid} is not the name of a bucket.`);
  }
  const options = currentOnly ? ["--current-only"] : [];
  return shellLine(["trivet", "bucket", "import", url.trim(), ...names, ...options]);
}
