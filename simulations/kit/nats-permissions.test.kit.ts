import { readFileSync } from 'node:fs'

/** Returns the `permissions { … }` block from the high availability guide, verbatim. */
export function permissionsOfGuide(): string {
  const guide = readFileSync('docs/guides/operate/high-availability.md', 'utf8')
  const [block] = /^permissions \{.*?^\}/ms.exec(guide) ?? []
  if (block === undefined) throw new Error('the guide lists no permissions')
  return block
}

/** Returns server settings that treat every client as one user with these permissions. */
export function onlyUser(permissions: string): string {
  return `authorization { users: [{ user: central, password: unused, ${permissions} }] }\nno_auth_user: central`
}

/** Returns the settings with one permission removed. */
export function withoutPermission(settings: string, operation: string, subject: string): string {
  const at = settings.indexOf(`"${subject}"`, settings.indexOf(`${operation}:`))
  return `${settings.slice(0, at)}"something.else"${settings.slice(at + subject.length + 2)}`
}
