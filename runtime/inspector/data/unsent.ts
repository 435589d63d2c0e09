import { useEffect } from 'preact/hooks'

let held = 0

/** While `isHeld` is true, the page has unsaved input and does not navigate away automatically. */
export function useUnsent(isHeld: boolean): void {
  useEffect(() => {
    if (!isHeld) return undefined
    held++
    return () => void held--
  }, [isHeld])
}

/** An open dialog or a non-empty form also counts as unsaved input. */
export function hasUnsent(): boolean {
  const isTyped = [...document.querySelectorAll<HTMLInputElement>('main form input')].some(
    ({ value }) => value !== '',
  )
  return held > 0 || isTyped || document.querySelector('dialog[open]') !== null
}
