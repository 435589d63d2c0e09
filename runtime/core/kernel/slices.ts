/** A long computation that pauses between slices of its work. Where it pauses does not affect its result. */
export type Sliced<Result> = Generator<void, Result, void>

/** Lets other work run. */
export type YieldControl = () => Promise<void>

export interface SliceLimit {
  /** Lowers the size of every slice. The simulator sets it, so that a small cluster pauses as a large one does. */
  readonly sliceSizeMax?: number | undefined
}

export function sliceSize(usual: number, { sliceSizeMax = Infinity }: SliceLimit): number {
  return Math.min(usual, sliceSizeMax)
}

/** Lets a caller accept either a sliced computation or its finished result. */
export function* asSliced<Result extends object>(work: Result | Sliced<Result>): Sliced<Result> {
  return Symbol.iterator in work ? yield* work as Sliced<Result> : work
}

export function runAtOnce<Result>(slices: Sliced<Result>): Result {
  for (;;) {
    const next = slices.next()
    if (next.done === true) return next.value
  }
}

export async function runYielding<Result>(
  slices: Sliced<Result>,
  yieldControl: YieldControl,
): Promise<Result> {
  for (;;) {
    const next = slices.next()
    if (next.done === true) return next.value
    await yieldControl()
  }
}
