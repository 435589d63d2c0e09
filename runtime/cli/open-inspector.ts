import { spawn } from 'node:child_process'
import { once } from 'node:events'
import process from 'node:process'
import type { Client } from './client/client.ts'

export interface SignInLink {
  readonly url: string
  readonly expiresAt: string
}

/**
 * An address of the inspector that signs a browser in, once. The code stands behind the `#`: a browser sends that part
 * to nobody, so no log and no proxy has it.
 */
export async function signInLink(client: Client, page = '/'): Promise<SignInLink> {
  const made = await client.write<{ code: string; expiresAt: string }>('POST', '/api/v1/session/codes')
  return { url: `${client.url}${page}#code=${made.code}`, expiresAt: made.expiresAt }
}

/** Opens an address in the browser of this desktop; false where there is none. */
export async function openBrowser(url: string): Promise<boolean> {
  const [program, ...args] = opener()
  if (program === undefined) return false
  const child = spawn(program, [...args, url], { detached: true, stdio: 'ignore' })
  child.unref()
  try {
    await once(child, 'spawn')
    return true
  } catch {
    // A desktop without the program that opens things: the link is printed, and that is enough.
    return false
  }
}

/** Whether a browser would open before the eyes of the person at this terminal. */
export function hasBrowser(): boolean {
  return opener().length > 0 && !process.env['SSH_CONNECTION']
}

function opener(): readonly string[] {
  if (process.platform === 'darwin') return ['open']
  if (process.platform === 'win32') return ['explorer']
  const hasDesktop = Boolean(process.env['DISPLAY']) || Boolean(process.env['WAYLAND_DISPLAY'])
  return hasDesktop ? ['xdg-open'] : []
}
