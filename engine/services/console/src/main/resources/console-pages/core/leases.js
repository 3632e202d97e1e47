// The console displays lease IDs in hexadecimal, like etcdctl. The v3 API expects them in decimal. They are signed.
export const formatLeaseId = decimal => BigInt(decimal).toString(16);

export function parseLeaseId(text) {
  const [, sign, digits] = text.trim().match(/^(-?)([\da-f]{1,16})$/i) ?? [];
  const id = digits && BigInt(sign + BigInt(`0x${digits}`));
  if (!id || id !== BigInt.asIntN(64, id)) throw new Error('A lease ID is a hexadecimal number from 1 to 7fffffffffffffff.');
  return String(id);
}
