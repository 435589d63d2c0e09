import '../styles/policy-steps.css'

interface PolicyStepsProps {
  readonly steps: readonly string[] | undefined
  /** Returns the marker of a current step, such as the groups that are there. Steps count from 1. */
  readonly markerOf?: (step: number) => string | undefined
}

/** Lists what a policy does in a healthy rollout. */
export function PolicySteps({ steps = [], markerOf }: PolicyStepsProps) {
  if (steps.length === 0) return null
  return (
    <ol class="policy-steps" aria-label="Policy steps">
      {steps.map((text, index) => {
        const marker = markerOf?.(index + 1)
        return (
          <li key={index} aria-current={marker ? 'step' : undefined}>
            {text}
            {marker && <small> ({marker})</small>}
          </li>
        )
      })}
    </ol>
  )
}
