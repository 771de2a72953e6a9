// Keys and file names are bytes, which the API sends as base64. They need not be text.

/** Characters that are invisible or that reorder their neighbours. */
const HIDDEN = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}\u200b\u2060\ufeff]/gu;

/** @param {string} base64 */
const toBytes = (base64) => Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));

/** @param {Uint8Array} bytes */
const toBase64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));

/** @param {number} byte */
const escapeByte = (byte) => `\\x${byte.toString(16).padStart(2, "0")}`;

/** @param {string} base64 */
export const toHex = (base64) =>
  Array.from(toBytes(base64), (byte) => byte.toString(16).padStart(2, "0")).join("");

/**
 * The base64 of a text's UTF-8.
 * @param {string} text
 */
export function encode(text) {
  return toBase64(new TextEncoder().encode(text));
}

/**
 * @param {string} base64
 * @returns {string | null} null if the bytes are not UTF-8
 */
export function decode(base64) {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(toBytes(base64));
  } catch {
    return null;
  }
}

/**
 * A name with escapes for the characters that could disguise it.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(HIDDEN, (char) => {
    const code = char.charCodeAt(0);
    return code < 0x80 ? escapeByte(code) : `\\u${code.toString(16).padStart(4, "0")}`;
  });
}

/**
 * Bytes for display: as text if they are UTF-8, and otherwise with escapes outside ASCII.
 * @param {string} base64
 */
export function display(base64) {
  const escaped = (byte) => (byte < 0x80 ? String.fromCharCode(byte) : escapeByte(byte));
  return visible(decode(base64) ?? Array.from(toBytes(base64), escaped).join(""));
}

/**
 * The smallest key that is greater than this one.
 * @param {string} base64
 */
export function successor(base64) {
  return btoa(`${atob(base64)}\0`);
}

/**
 * The range of all keys that start with a prefix.
 * @param {string} prefix
 */
export function prefixRange(prefix) {
  if (!prefix) {
    return { key: "AA==", rangeEnd: "AA==" };
  }
  const end = new TextEncoder().encode(prefix);
  end[end.length - 1]++; // UTF-8 never contains 0xff, so this cannot overflow.
  return { key: encode(prefix), rangeEnd: toBase64(end) };
}

/**
 * The inverse of prefixRange.
 * @param {{key: string, rangeEnd: string}} range
 * @returns {string | null} null if the range is not that of a prefix
 */
export function prefixOf({ key, rangeEnd }) {
  if (rangeEnd === "AA==" && (key === "AA==" || key === "")) {
    return "";
  }
  const text = decode(key);
  return text && prefixRange(text).rangeEnd === rangeEnd ? text : null;
}

/**
 * Whether a range of etcd's API includes a key.
 * @param {{key: string, rangeEnd: string}} range
 * @param {string} key
 */
export function covers({ key: start, rangeEnd }, key) {
  return rangeEnd
    ? atob(key) >= atob(start) && (rangeEnd === "AA==" || atob(key) < atob(rangeEnd))
    : key === start;
}
