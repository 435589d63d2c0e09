/** Light and dark values. They match the inspector's `tokens.css`, which styles the same shapes in a page. */
export const COLOURS = {
  ground: ['#f7f7f5', '#15171a'],
  raised: ['#ffffff', '#1d2024'],
  ink: ['#1c1f23', '#e8e9ea'],
  'ink-quiet': ['#5b6067', '#a2a8b0'],
  link: ['#1f5aa8', '#8ab8f5'],
  good: ['#1a7040', '#6ecf97'],
  busy: ['#1f5aa8', '#8ab8f5'],
  warn: ['#8a5a00', '#e6b450'],
  bad: ['#b3261e', '#f2938c'],
  'bad-ground': ['#fbe9e7', '#3a1f1d'],
  'warn-ground': ['#fdf3dc', '#352a12'],
} as const

export type Colour = keyof typeof COLOURS

/** An SVG element with symbolic colors. A file and a page resolve them differently. */
export interface Shape {
  readonly tag: string
  readonly attributes?: Readonly<Record<string, string | number>>
  readonly fill?: Colour
  readonly stroke?: Colour
  readonly text?: string
  readonly children?: readonly Shape[]
}

/** Renders an `svg` shape as a standalone file. It is light by default, and dark if the viewer prefers that. */
export function svgFile({ attributes, children = [] }: Shape): string {
  const rules = Object.entries(COLOURS).map(
    ([name, [, dark]]) => `.fill-${name} { fill: ${dark} } .stroke-${name} { stroke: ${dark} }`,
  )
  const style = { tag: 'style', text: `@media (prefers-color-scheme: dark) {\n${rules.join('\n')}\n}` }
  const head = attributesText({ xmlns: 'http://www.w3.org/2000/svg', ...attributes })
  return `<svg${head}>\n${[style, ...children].map(elementText).join('\n')}\n</svg>\n`
}

function elementText({ tag, attributes, fill, stroke, text = '', children = [] }: Shape): string {
  const classes = [fill && `fill-${fill}`, stroke && `stroke-${stroke}`].filter(Boolean).join(' ')
  const head = attributesText({
    ...attributes,
    ...(fill && { fill: COLOURS[fill][0] }),
    ...(stroke && { stroke: COLOURS[stroke][0] }),
    ...(classes && { class: classes }),
  })
  return `<${tag}${head}>${escaped(text)}${children.map(elementText).join('')}</${tag}>`
}

function attributesText(attributes: NonNullable<Shape['attributes']>): string {
  return Object.entries(attributes)
    .map(([name, value]) => ` ${name}="${escaped(String(value)).replaceAll('"', '&quot;')}"`)
    .join('')
}

/** Escapes user-provided text for XML, and replaces control characters, most of which XML cannot represent. */
export function escaped(text: string): string {
  return text
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll(/(?!\n)\p{Cc}/gu, '\uFFFD')
}
