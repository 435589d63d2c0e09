import { useState } from 'preact/hooks'

const THEMES = ['auto', 'light', 'dark'] as const
const KEPT = 'konor-theme'

export function ThemeChoice() {
  const [theme, setTheme] = useState(keptTheme())
  const choose = (next: string): void => {
    localStorage.setItem(KEPT, next)
    applyTheme(next)
    setTheme(next)
  }
  return (
    <label>
      <span class="unseen">Theme</span>
      <select value={theme} onChange={event => choose(event.currentTarget.value)}>
        {THEMES.map(one => (
          <option key={one} value={one}>
            {one} theme
          </option>
        ))}
      </select>
    </label>
  )
}

function keptTheme(): string {
  return localStorage.getItem(KEPT) ?? 'auto'
}

export function applyTheme(theme = keptTheme()): void {
  if (theme === 'auto') delete document.documentElement.dataset['theme']
  else document.documentElement.dataset['theme'] = theme
}
