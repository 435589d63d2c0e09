import { PACKAGE_OWNERS, CENTRAL_INTERNALS, isTestOnly, type Layer, LAYERS } from './layers.ts'
import type { Import } from './imports.ts'
import { isInside, type SourceFile } from './project-files.ts'

/**
 * Returns every import that violates the layers, as `FILE:LINE imports TARGET: WHY`. Tests and benchmarks may import
 * anything except test files.
 * @param dependencies The packages that are installed with the product.
 */
export function checkLayers(files: readonly SourceFile[], dependencies: readonly string[]): string[] {
  return files.flatMap(file =>
    file.imports.flatMap(found => describe(file, found, violationOf(file, found, dependencies))),
  )
}

/**
 * Returns the unused `mayImport` entries, as `LAYER → FOLDER`. An entry for a whole layer only states a direction and
 * may be unused.
 */
export function findUnusedImports(files: readonly SourceFile[]): string[] {
  const needed = new Set<string>()
  for (const { path, imports } of files) {
    const layer = isTestOnly(path) ? undefined : layerOf(path)
    for (const folder of layer?.mayImport ?? [])
      if (imports.some(({ target }) => isInside(target, folder))) needed.add(`${layer?.folder} → ${folder}`)
  }
  return LAYERS.flatMap(({ folder, mayImport }) =>
    mayImport.filter(other => other.includes('/')).map(other => `${folder} → ${other}`),
  ).filter(entry => !needed.has(entry))
}

/** Returns every import that bypasses `Control`, including type imports. */
export function findInternalImports(files: readonly SourceFile[]): string[] {
  const { folders, closedTo, openTo } = CENTRAL_INTERNALS
  const isIn = (path: string, places: readonly string[]) => places.some(place => isInside(path, place))
  return files
    .filter(({ path }) => isIn(path, closedTo) && !isIn(path, openTo) && !isTestOnly(path))
    .flatMap(({ path, imports }) =>
      imports.flatMap(({ line, target }) =>
        isIn(target, folders) ? [`${path}:${line} imports ${target}`] : [],
      ),
    )
}

function layerOf(path: string): Layer | undefined {
  return LAYERS.find(({ folder }) => isInside(path, folder))
}

function describe(file: SourceFile, found: Import, why: string | undefined): string[] {
  return why === undefined ? [] : [`${file.path}:${found.line} imports ${found.target}: ${why}`]
}

function violationOf(file: SourceFile, found: Import, dependencies: readonly string[]): string | undefined {
  if (found.target.endsWith('.test.ts')) return 'A test file must not be imported.'
  if (isTestOnly(file.path)) return undefined
  const layer = layerOf(file.path)
  if (layer === undefined) return 'It belongs to no layer: see simulations/tidy/layers.ts.'
  if (found.kind === 'file') return fileViolation(file.path, found.target, layer)
  return found.kind === 'package' ? packageViolation(file.path, found, layer, dependencies) : undefined
}

function fileViolation(path: string, target: string, layer: Layer): string | undefined {
  if (isTestOnly(target)) return 'Product code must not import test-only code.'
  const own = layer.separate === true ? ownFolder(path, layer.folder) : layer.folder
  return [own, ...layer.mayImport].some(folder => isInside(target, folder)) ? undefined : layer.why
}

/**
 * Returns a file's subfolder of the layer, such as `actors/job`. A file directly in the layer's folder may import the
 * whole layer.
 */
function ownFolder(path: string, folder: string): string {
  const [name, ...rest] = path.slice(folder.length + 1).split('/')
  return rest.length === 0 ? folder : `${folder}/${name}`
}

function packageViolation(
  path: string,
  found: Import,
  layer: Layer,
  dependencies: readonly string[],
): string | undefined {
  const owner = PACKAGE_OWNERS[found.target]
  if (owner !== undefined && !isInside(path, owner)) return `Only ${owner} may import this package.`
  if (layer.packages !== undefined && !layer.packages.includes(found.target)) return layer.why
  // Browser code is bundled at build time, so users need none of its packages.
  const isBundled = path.startsWith('runtime/inspector/')
  if (found.typeOnly || isBundled || dependencies.includes(found.target)) return undefined
  return 'It is not a dependency in package.json, so users would not have it.'
}
