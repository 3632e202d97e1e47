// Squarified treemaps, after Bruls, Huizing and van Wijk: a row takes items for as long as that makes them more like squares.
const sum = weights => weights.reduce((a, b) => a + b, 0);

/** A box {x, y, width, height} for each weight; the weights are positive, the largest first. */
export function treemap(weights, { x, y, width, height }) {
  if (!weights.length) return [];
  const side = Math.min(width, height);
  const thickness = row => (Math.max(width, height) * sum(row)) / sum(weights);
  const worst = row => Math.max(...row.map(weight => Math.abs(Math.log((side * weight) / sum(row) / thickness(row)))));
  let count = 1;
  while (count < weights.length && worst(weights.slice(0, count + 1)) <= worst(weights.slice(0, count))) count++;

  const row = weights.slice(0, count);
  const thick = thickness(row);
  const wide = width >= height;
  const boxes = row.map((weight, i) => {
    const offset = (side * sum(row.slice(0, i))) / sum(row);
    const length = (side * weight) / sum(row);
    return wide ? { x, y: y + offset, width: thick, height: length } : { x: x + offset, y, width: length, height: thick };
  });
  const rest = wide ? { x: x + thick, y, width: width - thick, height } : { x, y: y + thick, width, height: height - thick };
  return [...boxes, ...treemap(weights.slice(count), rest)];
}
