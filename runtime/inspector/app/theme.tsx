import { useState } from 'preact/hooks'

const THEMES = ['auto', 'light', 'dark'] as const
const STORAGE_KEY = 'konor-theme'

export function ThemeChoice() {
  const [theme, setTheme] = useState(storedTheme())
  const choose = (next: string): void => {
    localStorage.setItem(STORAGE_KEY, next)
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

function storedTheme(): string {
  return localStorage.getItem(STORAGE_KEY) ?? 'auto'
}

export function applyTheme(theme = storedTheme()): void {
  if (theme === 'auto') delete document.documentElement.dataset['theme']
  else document.documentElement.dataset['theme'] = theme
}
