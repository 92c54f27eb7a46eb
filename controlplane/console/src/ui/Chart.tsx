import { useState, type PointerEvent } from "react";
import { curvePaths, highest, roundCeiling, type Values } from "../lib/curve";
import { localTime, short } from "../lib/format";
import type { Tone } from "./Layout";

function Curve({ values, max, tone }: { values: Values; max: number; tone: Tone }) {
  const { line, area } = curvePaths(values, max);
  return (
    <svg className={`curve ${tone}`} viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
      <path className="curve-area" d={area} />
      <path className="curve-line" d={line} />
    </svg>
  );
}

/** A small curve beside a number. It is decoration for screen readers. */
export function Sparkline({ values, tone = "accent" }: { values: Values | undefined; tone?: Tone }) {
  return (
    <span className="sparkline">{values && <Curve values={values} max={highest(values) || 1} tone={tone} />}</span>
  );
}

export interface Series {
  label: string;
  values: Values;
  tone?: Tone;
}

interface ChartProps {
  /** All have the same length. */
  series: readonly Series[];
  startMs: number;
  stepSeconds: number;
  format?: (value: number | null | undefined) => string;
  height?: number;
}

/** Curves over time. The legend shows the values under the pointer, or else the latest. */
export function Chart({ series, startMs, stepSeconds, format = short, height = 180 }: ChartProps) {
  const [pointed, setPointed] = useState<number>();
  const last = Math.max((series[0]?.values.length ?? 0) - 1, 0);
  const max = roundCeiling(highest(series.flatMap((one) => one.values)));
  const clock = (i: number) =>
    localTime(startMs + i * stepSeconds * 1000).slice(11, stepSeconds < 60 || last < 4 ? 19 : 16);
  const point = (event: PointerEvent) => {
    const box = event.currentTarget.getBoundingClientRect();
    setPointed(Math.max(0, Math.min(last, Math.round(((event.clientX - box.left) / box.width) * last))));
  };
  const summary = series.map((one) => `${one.label}: at most ${format(highest(one.values))}`).join("; ");
  return (
    <div className="chart">
      <div className="chart-legend">
        {series.map(({ label, values, tone = "accent" }) => (
          <span key={label}>
            <i className={`dot ${tone}`} /> {label} <strong>{format(values[pointed ?? last])}</strong>
          </span>
        ))}
        <span className="muted">at {clock(pointed ?? last)}</span>
      </div>
      <div className="chart-y" aria-hidden="true">
        {[max, max / 2, 0].map((value) => (
          <span key={value}>{format(value)}</span>
        ))}
      </div>
      <div
        className="chart-plot"
        style={{ height }}
        role="img"
        aria-label={summary}
        onPointerMove={point}
        onPointerLeave={() => setPointed(undefined)}
      >
        {series.map(({ label, values, tone = "accent" }) => (
          <Curve key={label} values={values} max={max} tone={tone} />
        ))}
        {pointed !== undefined && <i className="chart-cursor" style={{ left: `${(100 * pointed) / (last || 1)}%` }} />}
      </div>
      <div className="chart-x" aria-hidden="true">
        {[0, 0.25, 0.5, 0.75, 1].map((part) => (
          <span key={part}>{clock(part * last)}</span>
        ))}
      </div>
    </div>
  );
}
