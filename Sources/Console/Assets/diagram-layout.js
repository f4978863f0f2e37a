// Places regions on an ellipse, and each link on an arc with room for its label.

const overlaps = (a, b) => Math.abs(a.x - b.x) < (a.w + b.w) / 2 + 2 && Math.abs(a.y - b.y) < (a.h + b.h) / 2 + 2;

/** `links` come most urgent first. A link whose label has no free place gets none. */
export function layOut(regions, links, isNarrow) {
  const count = regions.length;
  const growth = Math.max(1, count / 4);
  const width = (isNarrow ? 350 : 720) * growth;
  const height = count < 2 ? 120 : count === 2 ? (isNarrow ? 300 : 220) : (isNarrow || count > 3 ? 470 : 390) * growth;
  const size = { w: isNarrow ? 112 : 136, h: 58 };
  const labelSize = { w: isNarrow ? 78 : 94, h: 40 };

  const first = count % 2 || (isNarrow && count === 2) ? -Math.PI / 2 : -Math.PI / 2 - Math.PI / count;
  const angles = regions.map((_, index) => first + (2 * Math.PI * index) / count);
  const xs = spread(angles.map(Math.cos), width, size.w / 2 + (isNarrow && count < 4 ? 4 : 36));
  const ys = spread(angles.map(Math.sin), height, 52);
  const nodes = regions.map((region, index) => ({ region, x: xs[index], y: ys[index], ...size }));

  const named = new Map(nodes.map((node) => [node.region.name, node]));
  const taken = [...nodes];
  const edges = links.filter(({ from, to }) => from !== to && named.has(from) && named.has(to)).map((link) => {
    const [from, to] = [named.get(link.from), named.get(link.to)];
    // A narrow triangle has no room inside, so its long sides bulge outwards.
    const bulge = isNarrow && count === 3 ? ((from.x + to.x) / 2 - width / 2) * 0.55 : 0;
    const { at, ...shape } = arc(from, to, labelSize, bulge);
    const label = [0.5, 0.42, 0.58, 0.34, 0.66, 0.27, 0.73]
      .map((t) => ({ ...at(t), ...labelSize }))
      .find((box) => !taken.some((other) => overlaps(box, other)));
    if (label) taken.push(label);
    return { link, label, ...shape };
  });
  return { width, height, nodes, edges };
}

function spread(values, length, margin) {
  const low = Math.min(...values);
  const range = Math.max(...values) - low;
  return values.map((value) => margin + (range < 0.001 ? 0.5 : (value - low) / range) * (length - 2 * margin));
}

/** Bends to its left, far enough that the labels of the two directions clear each other. */
function arc(from, to, labelSize, bulge) {
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const normal = { x: (to.y - from.y) / length, y: (from.x - to.x) / length };
  const bend = Math.min(labelSize.w / Math.abs(normal.x), labelSize.h / Math.abs(normal.y)) / 2 + (bulge ? 2 : 8) + bulge * normal.x;
  const at = (t) => {
    const offset = 4 * bend * t * (1 - t);
    return { x: from.x + (to.x - from.x) * t + normal.x * offset, y: from.y + (to.y - from.y) * t + normal.y * offset };
  };
  const points = Array.from({ length: 101 }, (_, step) => ({ ...at(step / 100), w: 12, h: 12 }));
  const outside = points.filter((point) => !overlaps(point, from) && !overlaps(point, to));
  const shown = outside.length > 1 ? outside : points;
  const [before, tip] = shown.slice(-2);
  return {
    at,
    path: `M${shown.map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`).join("L")}`,
    arrow: `translate(${tip.x} ${tip.y}) rotate(${(Math.atan2(tip.y - before.y, tip.x - before.x) * 180) / Math.PI})`,
  };
}
