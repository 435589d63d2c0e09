import { readFileSync } from 'node:fs'

interface Panel {
  readonly title: string
  readonly targets?: readonly { readonly expr: string; readonly legendFormat: string }[]
}

/** Returns every query of the Grafana dashboard, with its panel's title. */
export function dashboardQueries() {
  const text = readFileSync('docs/guides/grafana-dashboard.json', 'utf8')
  const { panels } = JSON.parse(text) as { readonly panels: readonly Panel[] }
  return panels.flatMap(({ title, targets = [] }) => targets.map(target => ({ title, ...target })))
}
