import { useEffect } from 'preact/hooks'

let unsavedCount = 0

/** While `isHeld` is true, the page has unsaved input and does not navigate away automatically. */
export function useUnsavedInput(isUnsaved: boolean): void {
  useEffect(() => {
    if (!isUnsaved) return undefined
    unsavedCount++
    return () => void unsavedCount--
  }, [isUnsaved])
}

/** An open dialog or a non-empty form also counts as unsaved input. */
export function hasUnsavedInput(): boolean {
  const isTyped = [...document.querySelectorAll<HTMLInputElement>('main form input')].some(
    ({ value }) => value !== '',
  )
  return unsavedCount > 0 || isTyped || document.querySelector('dialog[open]') !== null
}
