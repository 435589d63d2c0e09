import { INSPECTOR_SECTIONS } from '../../core/contract/inspector-sections.ts'
import { withPointInTime, navigate } from './route.ts'

/** Global shortcuts. In addition, `g` and a letter navigate to a section. */
export const SHORTCUTS = [
  {
    key: '/',
    does: 'Search everything',
    press: () => document.querySelector<HTMLElement>('#search')?.focus(),
  },
  {
    key: 'f',
    does: 'Filter the list on this page',
    press: () => document.querySelector<HTMLElement>('main input[type=search]')?.focus(),
  },
  {
    key: '?',
    does: 'Show keyboard shortcuts',
    press: () => document.querySelector<HTMLDialogElement>('#keys')?.showModal(),
  },
] as const

/** Ignores keys that are typed into a field. */
export function listenForShortcuts(): () => void {
  let isGoing = false
  const press = (event: KeyboardEvent): void => {
    const { target, key, metaKey, ctrlKey, altKey } = event
    if (
      metaKey ||
      ctrlKey ||
      altKey ||
      (target as Element).closest('input, textarea, select, dialog, .code-editor') !== null
    )
      return
    const section = isGoing ? INSPECTOR_SECTIONS.find(one => one.key === key) : undefined
    isGoing = key === 'g' && !isGoing
    if (section !== undefined) navigate(withPointInTime(section.path))
    const known = section === undefined ? SHORTCUTS.find(one => one.key === key) : undefined
    if (known === undefined) return
    event.preventDefault()
    known.press()
  }
  document.addEventListener('keydown', press)
  return () => document.removeEventListener('keydown', press)
}

/** The dialog that lists the keyboard shortcuts. */
export function ShortcutsHelp() {
  const all = [
    ...SHORTCUTS.map(({ key, does }) => [key, does] as const),
    ...INSPECTOR_SECTIONS.map(({ key, title }) => [`g ${key}`, title] as const),
  ]
  return (
    <>
      <button type="button" onClick={() => document.querySelector<HTMLDialogElement>('#keys')?.showModal()}>
        Shortcuts
      </button>
      <dialog id="keys" aria-label="Shortcuts">
        <h2>Shortcuts</h2>
        <dl class="keys">
          {all.map(([key, does]) => (
            <div key={key}>
              <dt>
                <kbd>{key}</kbd>
              </dt>
              <dd>{does}</dd>
            </div>
          ))}
        </dl>
        <footer>
          <form method="dialog">
            <button>Close</button>
          </form>
        </footer>
      </dialog>
    </>
  )
}
