// A dialog belongs to the page, so it stays open when a live update removes the button that opened it.

import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { currentRoute, type Route, useRoute } from '../app/route.ts'
import { createStore, useStore } from '../data/store.ts'

interface Opened {
  readonly label: string
  readonly content: (close: () => void) => ComponentChildren
  readonly onClose: () => void
  /** Any navigation closes the dialog. */
  readonly route: Route
}

const opened = createStore<Opened | undefined>(undefined)

/** Replaces the open dialog, if there is one. */
export function openDialog(label: string, content: Opened['content'], onClose: () => void): void {
  opened.set({ label, content, onClose, route: currentRoute() })
}

/** Shows the open dialog. The application has one of these. */
export function DialogHost() {
  const [route, shown] = [useRoute(), useStore(opened)]
  return shown?.route === route ? <Dialog key={shown} of={shown} /> : null
}

function Dialog({ of }: { readonly of: Opened }) {
  const dialog = useRef<HTMLDialogElement>(null)
  const remove = (): void => {
    if (opened.get() === of) opened.set(undefined)
  }
  const onClose = (): void => {
    of.onClose()
    remove()
  }
  useLayoutEffect(() => {
    dialog.current?.showModal()
    return () => {
      remove()
      // The browser returns the focus to the button, but that may be gone.
      queueMicrotask(() => moveFocus(document.body))
    }
  }, [])
  return (
    <dialog ref={dialog} onClose={onClose} aria-label={of.label}>
      {of.content(() => dialog.current?.close())}
    </dialog>
  )
}

/**
 * A button often disappears after its action. Move the focus, so that keyboard users do not restart at the top of the
 * document.
 */
export function moveFocus(from: HTMLElement | null): void {
  if (document.activeElement === from)
    document.querySelector<HTMLElement>('h1')?.focus({ preventScroll: true })
}
