// The time axis of the timeline, in microseconds since the start of the run. Idle periods can be
// folded (compressed). A "place" is a position on the folded axis. Without folds, it equals the time.
const axis = { from: 0, to: 1, left: 0, width: 1, fold: false, folds: [], whole: true, draws: [] };

const span = () => Math.max(log.end, 1000);
const inView = (from, to) => to >= axis.from && from <= axis.to;

// Each fold is {from, to, scale}: the period between from and to is drawn at this scale.
function placeOf(t) {
  let place = t;
  for (const f of axis.folds) if (t > f.from) place -= (Math.min(t, f.to) - f.from) * (1 - f.scale);
  return place;
}
function timeOf(place) {
  for (const f of axis.folds) {
    if (place <= f.from) break;
    const room = (f.to - f.from) * f.scale;
    if (place <= f.from + room) return f.from + (place - f.from) / f.scale;
    place += f.to - f.from - room;
  }
  return place;
}

// foldsOf returns folds for the long times between two events that the timeline shows.
function foldsOf(times) {
  const long = span() * 0.1, gaps = [];
  const sorted = [0, ...times, span()].sort((a, b) => a - b);
  for (let i = 1; i < sorted.length; i++) if (sorted[i] - sorted[i - 1] >= long) gaps.push([sorted[i - 1], sorted[i]]);
  const busy = Math.max(span() - gaps.reduce((sum, [from, to]) => sum + to - from, 0), span() * 0.001);
  // Leave a margin on both sides, so that no fold covers a mark.
  return gaps.map(([from, to]) => ({ from: from + busy * 0.015, to: to - busy * 0.015 }))
    .filter((f) => f.to > f.from).map((f) => ({ ...f, scale: Math.min(busy * 0.07 / (f.to - f.from), 1) }));
}

// lookAt zooms to a range of the folded axis. The range is at least 20 µs wide, because the clocks of
// different peers are not aligned more precisely.
function lookAt(left, width) {
  const all = placeOf(span()), margin = all * 0.01;
  axis.width = Math.min(Math.max(width, 20), all + 2 * margin);
  axis.left = Math.min(Math.max(left, -margin), all + margin - axis.width);
  axis.whole = axis.width >= all + 1.9 * margin;
  axis.from = timeOf(axis.left);
  axis.to = timeOf(axis.left + axis.width);
  for (const draw of axis.draws) draw();
}
const look = (from, to) => lookAt(placeOf(from), placeOf(to) - placeOf(from));
const lookAtAll = () => lookAt(-Infinity, Infinity);
const pan = (part) => lookAt(axis.left + axis.width * part, axis.width);
function zoom(factor, time) {
  const middle = time === undefined ? axis.left + axis.width / 2 : placeOf(time);
  lookAt(middle - (middle - axis.left) / factor, axis.width / factor);
}

// roundStep returns the smallest number that is at least rough and is 1, 2 or 5 times a power of ten.
function roundStep(rough) {
  const power = Math.pow(10, Math.floor(Math.log10(rough)));
  return [1, 2, 5].map((f) => f * power).find((s) => s >= rough) || power * 10;
}

// ticks returns round times with their labels, about one for each 90 pixels.
function ticks(from, to, pixels) {
  const step = roundStep((to - from) / Math.max(pixels / 90, 1));
  const digits = Math.max(0, Math.min(6, 6 - Math.floor(Math.log10(step) + 1e-9)));
  const out = [];
  for (let t = Math.ceil(from / step) * step; t <= to; t += step) {
    if (t >= -step / 1e3) out.push([t, (Math.abs(t) / 1e6).toFixed(digits) + " s"]);
  }
  return out;
}
