import type { ExecutionContext } from 'ava'

/** Passes if there are no problems. Otherwise fails with the advice, followed by all problems. */
export function expectNone(t: ExecutionContext, advice: string, problems: readonly string[]): void {
  t.is(problems.length, 0, [advice, ...problems.map(problem => `  ${problem}`)].join('\n'))
}
