import type { JSX } from 'preact';
import { Select } from '../components/select.tsx';

const periods = { 60: 'Last minute', 300: 'Last 5 minutes', 900: 'Last 15 minutes', 3600: 'Last hour' };

/** Reads a period from the address of the page. */
export function secondsOf(parameter: string, initial: keyof typeof periods): number {
  return Object.hasOwn(periods, parameter) ? Number(parameter) : initial;
}

/** A drop-down list for choosing the time period to show. */
export function PeriodSelect({ seconds, onChange }: { seconds: number; onChange(seconds: string): void }): JSX.Element {
  return <Select aria-label="Period" value={String(seconds)} options={periods} onChange={onChange} />;
}
