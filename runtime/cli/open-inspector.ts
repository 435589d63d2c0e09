import { spawn } from 'node:child_process'
import { once } from 'node:events'
import process from 'node:process'
import type { Client } from './client/client.ts'

export interface SignInLink {
  readonly url: string
  readonly expiresAt: string
}

/**
 * Returns a single-use sign-in URL for the inspector. The code is in the URL fragment, which browsers never send, so
 * logs and proxies do not see it.
 */
export async function signInLink(client: Client, page = '/'): Promise<SignInLink> {
  const made = await client.post<{ code: string; expiresAt: string }>('/api/v1/session/codes')
  return { url: `${client.url}${page}#code=${made.code}`, expiresAt: made.expiresAt }
}

/** Opens a URL in the desktop's browser. Returns false if there is none. */
export async function openBrowser(url: string): Promise<boolean> {
  const [program, ...args] = opener()
  if (program === undefined) return false
  const child = spawn(program, [...args, url], { detached: true, stdio: 'ignore' })
  child.unref()
  try {
    await once(child, 'spawn')
    return true
  } catch {
    // The opener is not installed. The printed link is enough.
    return false
  }
}

/** Whether a browser would open on the screen of this terminal's user. */
export function hasBrowser(): boolean {
  return opener().length > 0 && !process.env['SSH_CONNECTION']
}

function opener(): readonly string[] {
  if (process.platform === 'darwin') return ['open']
  if (process.platform === 'win32') return ['explorer']
  const hasDesktop = Boolean(process.env['DISPLAY']) || Boolean(process.env['WAYLAND_DISPLAY'])
  return hasDesktop ? ['xdg-open'] : []
}
