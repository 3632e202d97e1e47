// Formatting of bytes and numbers. Keys and values are byte strings with one character per byte, as returned by atob.
const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const NUMBERS = new Intl.NumberFormat('en');
const ROUNDED = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });

export const hex = character => character.codePointAt(0).toString(16).padStart(2, '0');
export const fromText = text => Array.from(new TextEncoder().encode(text), b => String.fromCharCode(b)).join('');

export function toArray(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let i = 0; i < bytes.length; i++) array[i] = bytes.charCodeAt(i);
  return array;
}

/** Decodes a byte string. Returns null if it is not valid UTF-8 or contains control characters. */
export function toText(bytes) {
  try {
    return /[\0-\x08\x0e-\x1f]/.test(bytes) ? null : UTF8.decode(toArray(bytes));
  } catch {
    return null;
  }
}

// A browser hides or collapses these: a space at either end or next to another, other blanks, and control characters.
const HIDDEN = /^ | $| (?= )|(?<= ) |(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\\]/gu;
const SHORT_ESCAPES = { ' ': '\\x20', '\n': '\\n', '\\': '\\\\' };

const escapeCharacter = c => SHORT_ESCAPES[c] ?? `\\u{${hex(c)}}`;

/** Formats a key or name on one line, with escapes for what cannot be seen, so that different names look different. */
export function escapeBytes(bytes) {
  const text = toText(bytes);
  if (text === null) return bytes.replace(/^ | $| (?= )|(?<= ) |\\|[^ -~]/g, c => SHORT_ESCAPES[c] ?? `\\x${hex(c)}`);
  const escaped = text.replace(HIDDEN, escapeCharacter);
  // A letter with a combining mark looks like its composed form.
  return text === text.normalize() ? escaped : escaped.replace(/\p{M}/gu, escapeCharacter);
}

/** Formats the start of a value on one line. It is cut between UTF-8 characters. */
export function excerpt(bytes, maxBytes = Infinity) {
  let end = Math.min(bytes.length, maxBytes);
  while (end > maxBytes - 3 && (bytes.charCodeAt(end) & 0xc0) === 0x80) end--;
  const start = bytes.slice(0, end);
  return (toText(start)?.replace(/\p{C}/gu, escapeCharacter) ?? escapeBytes(start)) + (end < bytes.length ? '…' : '');
}

/** Like escapeBytes, for a name that the member returns as text. */
export const escapeText = text => escapeBytes(fromText(text));

/** Returns the range end that selects all keys with the prefix. */
export function prefixEnd(prefix) {
  const stem = prefix.replace(/\xff+$/, '');
  return stem ? stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1) : '\0';
}

export const number = n => NUMBERS.format(n);
export const rounded = n => ROUNDED.format(n);
export const pluralize = (n, noun) => `${number(n)} ${noun}${n === 1 ? '' : 's'}`;
export const timeOfDay = date => date.toTimeString().slice(0, 8);

export function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return power ? `${rounded(bytes / 1024 ** power)} ${'KMGT'[power - 1]}iB` : `${Math.round(bytes)} B`;
}

export function duration(seconds) {
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  return minutes < 60 ? `${minutes} min ${seconds % 60} s` : `${number(Math.floor(minutes / 60))} h ${minutes % 60} min`;
}
