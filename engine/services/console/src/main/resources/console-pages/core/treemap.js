// Squarified treemap layout (Bruls, Huizing and van Wijk): items are added to a row while that improves its worst aspect ratio.
const sum = weights => weights.reduce((a, b) => a + b, 0);

/** Returns a box {x, y, width, height} for each weight. The weights must be positive and in descending order. */
export function treemap(weights, { x, y, width, height }) {
  if (!weights.length) return [];
  const side = Math.min(width, height);
  const thickness = row => (Math.max(width, height) * sum(row)) / sum(weights);
  const worst = row => Math.max(...row.map(weight => Math.abs(Math.log((side * weight) / sum(row) / thickness(row)))));
  let count = 1;
  while (count < weights.length && worst(weights.slice(0, count + 1)) <= worst(weights.slice(0, count))) count++;

  const row = weights.slice(0, count);
  const rowThickness = thickness(row);
  const wide = width >= height;
  const boxes = row.map((weight, i) => {
    const offset = (side * sum(row.slice(0, i))) / sum(row);
    const length = (side * weight) / sum(row);
    return wide ? { x, y: y + offset, width: rowThickness, height: length } : { x: x + offset, y, width: length, height: rowThickness };
  });
  const rest = wide ? { x: x + rowThickness, y, width: width - rowThickness, height } : { x, y: y + rowThickness, width, height: height - rowThickness };
  return [...boxes, ...treemap(weights.slice(count), rest)];
}
