const HEADER = /^# Written by Konorkestra for (\S+)\r?\n/

/** The text of a file that a runner commits for the deployment at `path`. */
export function deliveredText(path: string, yaml: string): string {
  return `# Written by Konorkestra for ${path}\n${yaml}`
}

/** The path of the deployment that a file says it was written for. */
export function writtenFor(text: string): string | undefined {
  return HEADER.exec(text)?.[1]
}
