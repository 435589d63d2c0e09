import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { isLikelySecret } from '../../../core/manifest/detect-secrets.ts'
import { type Flag, flagIn, hasTargeting } from '../../../core/manifest/flags/flag.ts'
import {
  percentOf,
  rolledOutShare,
  splitOf,
  splitText,
  withPercent,
} from '../../../core/manifest/flags/split.ts'
import { capitalize, valueText } from '../../parts/format-text.ts'
import { type TypedText, parseTypedText } from './typed-value.ts'

/** Returns a stored flag with its unapplied edit. A flag that may contain a secret is shown like any other value. */
export function shownFlag(
  name: string,
  stored: unknown,
  text: TypedText | null | undefined,
): Flag | undefined {
  if (text === null || flagIn(stored) === undefined) return undefined
  const read = text === undefined ? { value: stored } : parseTypedText(text)
  return 'problem' in read || isLikelySecret(name, read.value) ? undefined : flagIn(read.value)
}

interface FlagProps {
  readonly name: string
  readonly flag: Flag
  /** Undefined if the user cannot edit. */
  readonly change: ((flag: Flag) => void) | undefined
}

interface FlagCardProps extends FlagProps {
  /** Whether `flag` is an edit that central has not received. */
  readonly isUnsent: boolean
  /** Shown next to the switch. */
  readonly children: ComponentChildren
}

/** A flag's state, variants and targeting. Its controls only prepare an edit, which the user then reviews. */
export function FlagCard(props: FlagCardProps) {
  const { name, flag, isUnsent, children } = props
  const split = splitOf(flag)
  const fallback = flag.defaultVariant ?? "the default in the program's code"
  const others = split ? 'unidentified users get' : 'users without a match get'
  const audience = hasTargeting(flag) ? others : 'everyone gets'
  return (
    <div class={isUnsent ? 'flag unsent' : 'flag'} role="group" aria-label={`Flag ${name}`}>
      <div class="flag-controls">
        <FlagSwitch {...props} />
        {children}
      </div>
      {flag.state === 'DISABLED' && (
        <p class="note warn">
          Programs ignore a disabled flag and use the default in their code, which may turn the feature on.
          {split &&
            rolledOutShare(flag, split) &&
            ' To withdraw a variant, keep the flag enabled and set 0%.'}
        </p>
      )}
      <p>
        Variants:{' '}
        {Object.entries(flag.variants).map(([variant, value]) => (
          <code key={variant} class="variant">
            {variant} = {valueText(value, 80)}
          </code>
        ))}
      </p>
      {split !== undefined && (
        <p>
          Split: {splitText(split)}
          {'by' in split && (
            <>
              , by <code>{valueText(split.by, 200)}</code>
            </>
          )}
        </p>
      )}
      <PercentField {...props} />
      {split === undefined && hasTargeting(flag) && (
        <pre tabIndex={0} role="region" aria-label={`Targeting of ${name}`}>
          {JSON.stringify(flag.targeting, null, 2)}
        </pre>
      )}
      <p class="quiet">
        {isUnsent ? `Not applied yet. After you apply it, ${audience}` : capitalize(audience)} {fallback}
        {flag.state === 'DISABLED' && ' once the flag is enabled'}.
      </p>
    </div>
  )
}

/**
 * An enabled boolean flag without targeting switches between its variants, so that off always means false. Any other
 * flag switches its state, which leaves the targeting intact.
 */
function FlagSwitch({ name, flag, change }: FlagProps) {
  const { state, variants, defaultVariant } = flag
  const served = variants[defaultVariant ?? '']
  const opposite = Object.keys(variants).find(one => typeof served === 'boolean' && variants[one] === !served)
  const isEnabled = state === 'ENABLED'
  // The switch must not change its meaning between two clicks.
  const [wasEnabled] = useState(isEnabled)
  const [label, isOn, next]: readonly [string, boolean, Flag] =
    wasEnabled && isEnabled && !hasTargeting(flag) && opposite !== undefined
      ? ['On for everyone', served === true, { ...flag, defaultVariant: opposite }]
      : ['Enabled', isEnabled, { ...flag, state: isEnabled ? 'DISABLED' : 'ENABLED' }]
  return (
    <label>
      <input
        type="checkbox"
        role="switch"
        aria-label={`${label}: ${name}`}
        checked={isOn}
        disabled={change === undefined}
        onChange={() => change?.(next)}
      />
      {label}
    </label>
  )
}

function PercentField({ name, flag, change }: FlagProps) {
  // The text stays as typed until the field loses the focus. The flag always has the last valid percentage.
  const [typed, setTyped] = useState<string>()
  const split = splitOf(flag)
  const share = split && rolledOutShare(flag, split)
  if (split === undefined || share === undefined || change === undefined) return null
  const isPercent = (text: string): boolean => text !== '' && Number(text) >= 0 && Number(text) <= 100
  const isWrong = typed !== undefined && !isPercent(typed)
  const label = `Percentage for ${share.variant}`
  return (
    <label>
      {label}
      <input
        type="number"
        min={0}
        max={100}
        step="any"
        aria-label={`${label}: ${name}`}
        aria-invalid={isWrong}
        value={typed ?? percentOf(share.weight, split.total)}
        onInput={({ currentTarget: { value } }) => {
          setTyped(value)
          if (isPercent(value)) change(withPercent(flag, Number(value)))
        }}
        onBlur={() => setTyped(undefined)}
      />
      <span class={isWrong ? 'wrong' : 'quiet'}>
        {isWrong ? 'expected 0 to 100' : `in steps of ${percentOf(1, split.total)}%`}
      </span>
    </label>
  )
}
