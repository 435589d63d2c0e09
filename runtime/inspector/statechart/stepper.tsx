import { useEffect, useRef, useState } from 'preact/hooks'

interface StepperProps {
  /** The name of a step, such as `step` or `message`. */
  readonly noun: string
  readonly count: number
  /** Zero-based index. */
  readonly at: number
  readonly onStep: (at: number) => void
}

/** Slow enough to read a line. */
const STEP_MS = 1_200

/** Controls for stepping through a sequence, manually or with playback. Playback never starts automatically. */
export function Stepper({ noun, count, at, onStep }: StepperProps) {
  const [isPlaying, setPlaying] = useState(false)
  const isAtEnd = at >= count - 1
  useEffect(() => {
    if (isAtEnd) setPlaying(false)
    if (!isPlaying || isAtEnd) return undefined
    const timer = window.setTimeout(() => onStep(at + 1), STEP_MS)
    return () => window.clearTimeout(timer)
  }, [isPlaying, at, isAtEnd])
  const stepTo = (next: number): void => {
    setPlaying(false)
    onStep(Math.max(0, Math.min(count - 1, next)))
  }
  const play = (): void => {
    if (isAtEnd) onStep(0)
    setPlaying(!isPlaying && count > 1)
  }
  return (
    <p class="stepper">
      <button type="button" class="main" onClick={play}>
        {isPlaying ? 'Stop' : 'Play'}
      </button>
      <button type="button" aria-disabled={at === 0} onClick={() => stepTo(at - 1)}>
        Back
      </button>
      <button type="button" aria-disabled={isAtEnd} onClick={() => stepTo(at + 1)}>
        Next
      </button>
      <span class="quiet">
        {noun} {at + 1} of {count}
      </span>
    </p>
  )
}

interface StepListProps {
  readonly label: string
  readonly lines: readonly string[]
  readonly at: number
  readonly onStep: (at: number) => void
}

/** Lists the steps as buttons. Screen readers announce the current step. */
export function StepList({ label, lines, at, onStep }: StepListProps) {
  const list = useRef<HTMLOListElement>(null)
  useEffect(() => {
    const line = list.current?.children[at] as HTMLElement | undefined
    if (line) list.current?.scrollTo({ top: line.offsetTop - list.current.clientHeight / 2 })
  }, [at])
  return (
    <>
      <ol class="step-list" aria-label={label} ref={list}>
        {lines.map((line, index) => (
          // Lines can repeat, so the key is the index.
          <li key={index} aria-current={index === at ? 'step' : undefined}>
            <button type="button" tabIndex={index === at ? 0 : -1} onClick={() => onStep(index)}>
              {line}
            </button>
          </li>
        ))}
      </ol>
      <p class="unseen" aria-live="polite">
        {lines[at]}
      </p>
    </>
  )
}
