// Decodes objects stored by kube-apiserver: the prefix "k8s\0", then protobuf. Unknown fields are shown by number.
import { escapeBytes, toText } from './text.js';

const MAGIC = 'k8s\0';
const DEPTH_MAX = 16;

/** Returns the fields of a protobuf message as [number, value] pairs; a value is a BigInt or a byte string. Throws if malformed. */
function fields(bytes) {
  let offset = 0;
  const take = length => {
    if (length < 0 || offset + length > bytes.length) throw new RangeError('truncated message');
    return bytes.slice(offset, (offset += length));
  };
  const varint = () => {
    for (let value = 0n, shift = 0n; shift < 70n; shift += 7n) {
      const byte = take(1).charCodeAt(0);
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asIntN(64, value);
    }
    throw new RangeError('varint is too long');
  };
  const readers = { 0: varint, 1: () => take(8), 2: () => take(Number(varint())), 5: () => take(4) };
  const all = [];
  while (offset < bytes.length) {
    const tag = Number(varint());
    if (tag < 8 || !readers[tag & 7]) throw new RangeError('invalid field tag');
    all.push([tag >> 3, readers[tag & 7]()]);
  }
  return all;
}

// A reader converts a field value to JSON. Its second argument is its result for previous occurrences of a repeated field.
const firstField = (bytes, fieldNumber) => fields(bytes).find(([number]) => number === fieldNumber)?.[1] ?? '';
const scalar = value => (typeof value === 'bigint' ? Number(value) : (toText(value) ?? escapeBytes(value)));
const time = bytes => new Date(Number(firstField(bytes, 1)) * 1000).toISOString();
const map = (bytes, previous) => Object.assign(previous ?? Object.create(null), { [scalar(firstField(bytes, 1))]: scalar(firstField(bytes, 2)) });
const list = read => (bytes, previous = []) => {
  previous.push(read(bytes));
  return previous;
};

const message = (schema, depth = 0) => bytes => {
  const object = {};
  for (const [number, value] of fields(bytes)) {
    const [name, read = scalar] = schema[number] ?? [`#${number}`, list(unknown => decodeUnknown(unknown, depth))];
    if (value !== '') object[name] = read(value, object[name]);
  }
  for (const name in object) if (name.startsWith('#') && object[name].length === 1) object[name] = object[name][0];
  return object;
};

function decodeUnknown(value, depth) {
  try {
    return depth < DEPTH_MAX && /[\0-\x1f]/.test(value) ? message({}, depth + 1)(value) : scalar(value);
  } catch {
    return scalar(value);
  }
}

const metadata = message({
  1: ['name'], 2: ['generateName'], 3: ['namespace'], 5: ['uid'], 7: ['generation'], 8: ['creationTimestamp', time],
  9: ['deletionTimestamp', time], 11: ['labels', map], 12: ['annotations', map], 14: ['finalizers', list(scalar)],
  13: ['ownerReferences', list(message({ 1: ['kind'], 3: ['name'], 4: ['uid'], 5: ['apiVersion'] }))],
  17: ['managedFields', list(message({ 1: ['manager'], 2: ['operation'], 3: ['apiVersion'], 4: ['time', time] }))],
});
const container = message({ 1: ['name'], 2: ['image'], 3: ['command', list(scalar)], 4: ['args', list(scalar)] });
const KINDS = {
  ConfigMap: { 2: ['data', map], 3: ['binaryData', map] },
  Secret: { 2: ['data', map], 3: ['type'] },
  Lease: {
    2: ['spec', message({ 1: ['holderIdentity'], 2: ['leaseDurationSeconds'], 3: ['acquireTime', time], 4: ['renewTime', time] })],
  },
  Pod: {
    2: ['spec', message({ 2: ['containers', list(container)], 3: ['restartPolicy'], 8: ['serviceAccountName'], 10: ['nodeName'] })],
    3: ['status', message({ 1: ['phase'], 5: ['hostIP'], 6: ['podIP'] })],
  },
};

/** Returns the object as JSON, or null if the bytes are not a Kubernetes object. */
export function kubernetes(bytes) {
  if (!bytes.startsWith(MAGIC)) return null;
  try {
    const envelope = bytes.slice(MAGIC.length);
    const type = message({ 1: ['apiVersion'], 2: ['kind'] })(firstField(envelope, 1));
    const object = message({ 1: ['metadata', metadata], ...KINDS[type.kind] })(firstField(envelope, 2));
    return JSON.stringify({ ...type, ...object }, null, 2);
  } catch {
    return null;
  }
}
