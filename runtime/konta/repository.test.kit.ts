import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { GitSource } from './git-source.ts'
import { Releases } from './releases.ts'

export type Files = Readonly<Record<string, string>>

/** Writes files under a folder. The text `-> TARGET` creates a symlink. */
export function writeFiles(folder: string, files: Files): void {
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name)
    mkdirSync(dirname(path), { recursive: true })
    rmSync(path, { recursive: true, force: true })
    if (text.startsWith('-> ')) symlinkSync(text.slice(3), path)
    else writeFileSync(path, text)
  }
}

/** Creates a real repository and builds releases from it, without Docker. */
export function gitRepository(t: ExecutionContext, format = 'sha1') {
  const [url, data] = [tempDir(t), tempDir(t)]
  const settings = ['user.name=t', 'user.email=t@example.org', 'protocol.file.allow=always']
  const git = (...args: readonly string[]): string =>
    execFileSync('git', ['-C', url, ...settings.flatMap(one => ['-c', one]), ...args], {
      encoding: 'utf8',
      stdio: 'pipe',
    }).trim()
  git('init', '--quiet', '-b', 'main', `--object-format=${format}`)
  const source = new GitSource({ name: '', url, branch: 'main', path: '' }, data)
  const commit = (files: Files = {}): void => {
    writeFiles(url, files)
    git('add', '-A')
    git('commit', '-qm', 'next', '--allow-empty')
  }
  return {
    url,
    data,
    git,
    source,
    commit,
    /** Commits the files and returns the applications by name. */
    async inspect(files: Files = {}) {
      commit(files)
      const { apps } = await source.inspect(await source.fetch())
      return new Map(apps.map(app => [app.name, app]))
    },
    async release({ name = '', tree = '' }: { name?: string; tree?: string } = {}, keyFile?: string) {
      const folder = await new Releases(data, keyFile).folderOf({ source, app: name, content: tree })
      return { folder, read: (path: string) => readFileSync(join(folder, path), 'utf8') }
    },
  }
}
