interface ForceChoiceProps {
  /** Why central refuses the change without `force`. */
  readonly refusal: string
  readonly isForced: boolean
  readonly setForced: (isForced: boolean) => void
}

/** Confirms a change that looks like an accident. */
export function ForceChoice({ refusal, isForced, setForced }: ForceChoiceProps) {
  return (
    <>
      <p class="note bad" role="alert">
        Check this first: {refusal}
      </p>
      <p>
        <label>
          <input
            type="checkbox"
            checked={isForced}
            onChange={event => setForced(event.currentTarget.checked)}
          />{' '}
          This change is intended
        </label>
      </p>
    </>
  )
}
