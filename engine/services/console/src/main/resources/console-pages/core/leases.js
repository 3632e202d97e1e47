// The console displays lease IDs in hexadecimal, like etcdctl. The v3 API expects them in decimal. They are signed.
export const formatLeaseId = decimal => BigInt(decimal).toString(16);

export function parseLeaseId(text) {
  const [, sign, digits] = text.trim().match(/^(-?)([\da-f]{1,16})$/i) ?? [];
  if (!digits) throw new Error('A lease ID consists of up to 16 hexadecimal digits.');
  return sign + BigInt(`0x${digits}`);
}
