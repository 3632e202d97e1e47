// Display formats for values. Each returns a string, or null if the value is not in that format.
import { kubernetes } from './kubernetes.js';
import { hex, toText } from './text.js';

const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:]+/g;
const INDENT_MAX = 32;

/** A browser takes seconds to draw the hex dump of a large value. */
export const HEX_BYTES_MAX = 16 << 10;

/** Indents JSON token by token. Parsing and serializing it would round large numbers and reorder properties. */
function json(bytes) {
  const text = toText(bytes) ?? '';
  if (!/^\s*[{[]/.test(text)) return null;
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  const line = step => '\n' + '  '.repeat(Math.min(INDENT_MAX, (depth += step)));
  return text.match(JSON_TOKEN).map(token => {
    if (token === '{' || token === '[') return token + line(1);
    if (token === '}' || token === ']') return line(-1) + token;
    return token === ',' ? token + line(0) : token === ':' ? ': ' : token;
  }).join('');
}

/** Returns why a value is not JSON, or null if it is. */
function jsonError(bytes) {
  const text = toText(bytes);
  if (text === null) return 'The value is not text.';
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return error.message;
  }
}

/** Returns the syntax error if a write would replace a JSON object or array with invalid JSON, or null otherwise. */
export const jsonRegression = (before, after) => (json(before) === null ? null : jsonError(after));

export const toHex = bytes => Array.from(bytes, hex).join(' ');

export function fromHex(text) {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 || /[^\da-f]/i.test(digits)) throw new Error('Enter each byte as two hex digits, such as 0a ff.');
  return digits.replace(/../g, pair => String.fromCharCode(parseInt(pair, 16)));
}

/** Dumps at most HEX_BYTES_MAX bytes, starting at an offset. */
function hexDump(bytes, from = 0) {
  const line = (row, i) => `${(from + i * 16).toString(16).padStart(6, '0')}  ${toHex(row).padEnd(47)}  ${row.replace(/[^ -~]/g, '·')}`;
  return (bytes.slice(from, from + HEX_BYTES_MAX).match(/[^]{1,16}/g) ?? []).map(line).join('\n');
}

export const FORMATS = { Kubernetes: kubernetes, JSON: json, Text: toText, Hex: hexDump };

/** Returns the names of the formats that can display all of the values, most specific first. */
export const formatsOf = (...values) =>
  Object.keys(FORMATS).filter(name => name === 'Hex' || values.every(value => FORMATS[name](value) !== null));
