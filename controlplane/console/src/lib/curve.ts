// The geometry of curves. A null value is a gap.
export type Values = readonly (number | null)[];

export function highest(values: Values): number {
  return values.reduce<number>((most, value) => Math.max(most, Number(value ?? 0)), 0);
}

/** The lowest round number that is at least the value and whose half is round too. */
export function roundCeiling(value: number): number {
  if (!(value > 0)) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return ([1, 2, 3, 4, 6, 8].find((factor) => factor * power >= value) ?? 10) * power;
}

/** SVG paths in a box of 100 by 100, whose top is `max`. */
export function curvePaths(values: Values, max: number): { line: string; area: string } {
  const x = (i: number) => ((100 * i) / Math.max(values.length - 1, 1)).toFixed(2);
  let line = "";
  let area = "";
  for (let start = 0; start < values.length; start++) {
    const points: string[] = [];
    let end = start;
    for (; values[end] != null; end++) points.push(`${x(end)} ${(100 - (100 * Number(values[end])) / max).toFixed(2)}`);
    if (points.length) {
      line += `M${points.join("L")}h0`;
      area += `M${x(start)} 100L${points.join("L")}V100z`;
    }
    start = end;
  }
  return { line, area };
}
