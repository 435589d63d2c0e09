import { HighlightStyle, syntaxHighlighting } from '@codemirror/language'
import { EditorView } from '@codemirror/view'
import { tags } from '@lezer/highlight'

const BORDER = '1px solid var(--line)'

/** Uses the page's color tokens, so the editor follows the light and dark themes. */
export const EDITOR_THEME = [
  EditorView.theme({
    '&': { maxHeight: '70vh', border: BORDER, background: 'var(--raised)' },
    '&.cm-focused': { outline: '2px solid var(--link)' },
    '.cm-scroller': { overflow: 'auto', fontFamily: 'var(--mono)' },
    '.cm-content, .cm-gutter': { minHeight: '8rem' },
    '.cm-content': { caretColor: 'var(--ink)' },
    '.cm-gutters, .cm-panels': {
      border: 'none',
      background: 'var(--sunk)',
      color: 'var(--ink-quiet)',
      '-webkit-text-security': 'none',
    },
    '.cm-activeLineGutter': { background: 'var(--busy-ground)', color: 'var(--ink)' },
    '.cm-tooltip, .cm-textfield, .cm-button, .cm-button:active': {
      border: BORDER,
      borderRadius: '4px',
      background: 'var(--raised)',
      color: 'var(--ink)',
      fontSize: 'inherit',
    },
    // Selecting all matches needs several cursors.
    '.cm-button[name=select]': { display: 'none' },
    '.cm-searchMatch': { background: 'var(--warn-ground)' },
    '.cm-searchMatch-selected': { outline: '1px solid var(--warn)' },
    '.cm-specialChar': { color: 'var(--bad)' },
  }),
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.propertyName, color: 'var(--link)' },
      { tag: tags.string, color: 'var(--good)' },
      { tag: [tags.number, tags.bool, tags.null], color: 'var(--past)' },
      { tag: tags.comment, color: 'var(--ink-quiet)' },
    ]),
  ),
]
