// A line-based diff, computed from the longest common subsequence.
const CELLS_MAX = 4_000_000;
const CONTEXT = 4;

const asLines = (kind, lines) => lines.map(text => ({ kind, text }));

/** Returns lines as {kind, text}. The kind is 'same', 'removed', 'added', or 'gap' for omitted unchanged lines. */
export function diff(before, after) {
  const [a, b] = [before, after].map(text => (text ? text.split('\n') : []));
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && a[head] === b[head]) head++;
  while (head + tail < shorter && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  const middle = align(a.slice(head, a.length - tail), b.slice(head, b.length - tail));
  return collapseUnchanged([...asLines('same', a.slice(0, head)), ...middle, ...asLines('same', a.slice(a.length - tail))]);
}

function align(a, b) {
  if (a.length * b.length > CELLS_MAX) return [...asLines('removed', a), ...asLines('added', b)];
  const common = Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1));
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      common[i][j] = a[i] === b[j] ? common[i + 1][j + 1] + 1 : Math.max(common[i + 1][j], common[i][j + 1]);
    }
  }
  const lines = [];
  for (let i = 0, j = 0; i < a.length || j < b.length; ) {
    if (a[i] === b[j]) {
      lines.push({ kind: 'same', text: a[i++] });
      j++;
    } else if (j === b.length || (i < a.length && common[i + 1][j] >= common[i][j + 1])) {
      lines.push({ kind: 'removed', text: a[i++] });
    } else {
      lines.push({ kind: 'added', text: b[j++] });
    }
  }
  return lines;
}

function collapseUnchanged(lines) {
  const isNearChange = i => lines.slice(Math.max(0, i - CONTEXT), i + CONTEXT + 1).some(line => line.kind !== 'same');
  return lines.flatMap((line, i) => (isNearChange(i) ? [line] : i === 0 || isNearChange(i - 1) ? asLines('gap', ['… unchanged']) : []));
}
