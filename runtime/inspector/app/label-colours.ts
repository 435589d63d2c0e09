/** Above this luminance, black has more contrast than white. The better of the two always reaches 4.5:1 (WCAG 2). */
const LIGHT_FROM = 0.179

/** Returns the `--label` color as an opaque background, with black or white text. */
export function labelColours(colour: string | undefined): { background?: string; color?: string } {
  const canvas = document.createElement('canvas').getContext('2d')
  if (colour === undefined || canvas === null || !CSS.supports('color', colour)) return {}
  canvas.fillStyle = colour
  canvas.fillRect(0, 0, 1, 1)
  const [red = 0, green = 0, blue = 0] = canvas.getImageData(0, 0, 1, 1).data
  const luminance = 0.2126 * linear(red) + 0.7152 * linear(green) + 0.0722 * linear(blue)
  return { background: `rgb(${red} ${green} ${blue})`, color: luminance > LIGHT_FROM ? 'black' : 'white' }
}

function linear(byte: number): number {
  const share = byte / 255
  return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4
}
