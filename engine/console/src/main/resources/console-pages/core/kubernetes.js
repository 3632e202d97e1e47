// Objects as a kube-apiserver stores them: "k8s\0" and protobuf. A field whose name is not known here is shown by its number.
import { show, toText } from './text.js';

const MAGIC = 'k8s\0';
const DEPTH_MAX = 16;

/** The fields of a message as [number, value], a BigInt or bytes. It throws for what is no message. */
function fields(bytes) {
  let at = 0;
  const take = length => {
    if (length < 0 || at + length > bytes.length) throw new RangeError('the message ends early');
    return bytes.slice(at, (at += length));
  };
  const varint = () => {
    for (let value = 0n, shift = 0n; shift < 70n; shift += 7n) {
      const byte = take(1).charCodeAt(0);
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asIntN(64, value);
    }
    throw new RangeError('a number is too long');
  };
  const readers = { 0: varint, 1: () => take(8), 2: () => take(Number(varint())), 5: () => take(4) };
  const all = [];
  while (at < bytes.length) {
    const tag = Number(varint());
    if (tag < 8 || !readers[tag & 7]) throw new RangeError('no field begins so');
    all.push([tag >> 3, readers[tag & 7]()]);
  }
  return all;
}

// A reader makes something for JSON of a field's value, and of what earlier fields of the same number gave.
const first = (bytes, wanted) => fields(bytes).find(([number]) => number === wanted)?.[1] ?? '';
const plain = value => (typeof value === 'bigint' ? Number(value) : (toText(value) ?? show(value)));
const time = bytes => new Date(Number(first(bytes, 1)) * 1000).toISOString();
const map = (bytes, earlier) => Object.assign(earlier ?? Object.create(null), { [plain(first(bytes, 1))]: plain(first(bytes, 2)) });
const list = read => (bytes, earlier = []) => {
  earlier.push(read(bytes));
  return earlier;
};

const message = (schema, depth = 0) => bytes => {
  const object = {};
  for (const [number, value] of fields(bytes)) {
    const [name, read = plain] = schema[number] ?? [`#${number}`, list(unknown => guess(unknown, depth))];
    if (value !== '') object[name] = read(value, object[name]);
  }
  for (const name in object) if (name.startsWith('#') && object[name].length === 1) object[name] = object[name][0];
  return object;
};

function guess(value, depth) {
  try {
    return depth < DEPTH_MAX && /[\0-\x1f]/.test(value) ? message({}, depth + 1)(value) : plain(value);
  } catch {
    return plain(value);
  }
}

const metadata = message({
  1: ['name'], 2: ['generateName'], 3: ['namespace'], 5: ['uid'], 7: ['generation'], 8: ['creationTimestamp', time],
  9: ['deletionTimestamp', time], 11: ['labels', map], 12: ['annotations', map], 14: ['finalizers', list(plain)],
  13: ['ownerReferences', list(message({ 1: ['kind'], 3: ['name'], 4: ['uid'], 5: ['apiVersion'] }))],
  17: ['managedFields', list(message({ 1: ['manager'], 2: ['operation'], 3: ['apiVersion'], 4: ['time', time] }))],
});
const container = message({ 1: ['name'], 2: ['image'], 3: ['command', list(plain)], 4: ['args', list(plain)] });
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

/** The object as JSON; null for bytes that are none. */
export function kubernetes(bytes) {
  if (!bytes.startsWith(MAGIC)) return null;
  try {
    const envelope = bytes.slice(MAGIC.length);
    const type = message({ 1: ['apiVersion'], 2: ['kind'] })(first(envelope, 1));
    const object = message({ 1: ['metadata', metadata], ...KINDS[type.kind] })(first(envelope, 2));
    return JSON.stringify({ ...type, ...object }, null, 2);
  } catch {
    return null;
  }
}
