import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { api } from '../../../../api.ts';
import { isGone } from '../../../../components/attempts.ts';
import { Choice } from '../../../../components/choice.tsx';

/**
 * Asks before a write creates its topic, which may have a typo in its name, or may just have been deleted. Call `check` before the write,
 * and show `question` in the form.
 */
export function useDestination(topic: string): { check(): Promise<void>; question: JSX.Element | false } {
  const [missing, setMissing] = useState<{ topic: string; mayCreate: boolean }>();
  const isAsked = missing?.topic === topic;
  return {
    async check() {
      if ((isAsked && missing.mayCreate) || !(await isGone(api.getTopic({ topic })))) return;
      setMissing({ topic, mayCreate: false });
      throw new Error(`The topic ${topic} does not exist. Do you want to create it?`);
    },
    question: isAsked && (
      <Choice
        label={`Create ${topic} with default settings`}
        isChosen={missing.mayCreate}
        onChange={(mayCreate) => setMissing({ topic, mayCreate })}
      />
    ),
  };
}
