// The form fields for the owner and mode of a new volume's root directory.

const MAX_ID = 2 ** 32 - 2;

export const ROOT_FIELDS = {
  legend: "Root directory",
  hint: "For containers that do not run as root.",
  fields: [
    { name: "uid", label: "UID", placeholder: "0", inputMode: "numeric" },
    { name: "gid", label: "GID", placeholder: "0", inputMode: "numeric" },
    { name: "mode", label: "Mode", placeholder: "0755", inputMode: "numeric" },
  ],
};

/**
 * Undefined if all of the fields are empty.
 * @param {Record<string, string>} values
 */
export function parseRoot(values) {
  const [uid, gid, mode] = ROOT_FIELDS.fields.map(({ name }) => values[name].trim());
  if (!uid && !gid && !mode) {
    return undefined;
  }
  if (!/^0?[0-7]{0,4}$/.test(mode)) {
    throw new Error("Mode: enter an octal number such as 0770, or leave the field empty.");
  }
  return {
    uid: parseId(uid, "UID"),
    gid: parseId(gid, "GID"),
    mode: mode ? Number.parseInt(mode, 8) : undefined,
  };
}

/**
 * @param {string} text
 * @param {string} label of its field, for the error
 */
function parseId(text, label) {
  if (!/^\d*$/.test(text) || Number(text) > MAX_ID) {
    throw new Error(`${label}: enter a number from 0 to ${MAX_ID}, or leave the field empty.`);
  }
  return Number(text);
}
