import { DOORS, ENGINE_ROOM, isTestOnly, type Layer, LAYERS } from './layers.ts'
import type { Import } from './imports.ts'
import { isInside, type SourceFile } from './project-files.ts'

/**
 * Every import against the direction of the layers, as `FILE:LINE imports TARGET: WHY`. Tests and benchmarks
 * sit beside the code that they drive and may import what they need to drive it, except one another.
 *
 * @param dependencies the packages that a user gets with the product
 */
export function checkLayers(files: readonly SourceFile[], dependencies: readonly string[]): string[] {
  return files.flatMap(file =>
    file.imports.flatMap(found => describe(file, found, objection(file, found, dependencies))),
  )
}

/**
 * Parts of other layers that a layer may import and no file of it does, as `LAYER → FOLDER`. A whole layer is a
 * direction, and may stand there unused.
 */
export function findIdleImports(files: readonly SourceFile[]): string[] {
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

/** Every import, of types too, by which a user of `Control` looks behind it. */
export function findEngineImports(files: readonly SourceFile[]): string[] {
  const { folders, closedTo, openTo } = ENGINE_ROOM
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

function objection(file: SourceFile, found: Import, dependencies: readonly string[]): string | undefined {
  if (found.target.endsWith('.test.ts')) return 'A test file must not be imported.'
  if (isTestOnly(file.path)) return undefined
  const layer = layerOf(file.path)
  if (layer === undefined) return 'It belongs to no layer: see simulations/tidy/layers.ts.'
  if (found.kind === 'file') return fileObjection(file.path, found.target, layer)
  return found.kind === 'package' ? packageObjection(file.path, found, layer, dependencies) : undefined
}

function fileObjection(path: string, target: string, layer: Layer): string | undefined {
  if (isTestOnly(target)) return 'Product code must not import test-only code.'
  const own = layer.separate === true ? ownFolder(path, layer.folder) : layer.folder
  return [own, ...layer.mayImport].some(folder => isInside(target, folder)) ? undefined : layer.why
}

/** `actors/job` for a file below it; a file that lies in the layer's folder itself sees all of the layer. */
function ownFolder(path: string, folder: string): string {
  const [name, ...rest] = path.slice(folder.length + 1).split('/')
  return rest.length === 0 ? folder : `${folder}/${name}`
}

function packageObjection(
  path: string,
  found: Import,
  layer: Layer,
  dependencies: readonly string[],
): string | undefined {
  const door = DOORS[found.target]
  if (door !== undefined && !isInside(path, door)) return `Only ${door} may import this package.`
  if (layer.packages !== undefined && !layer.packages.includes(found.target)) return layer.why
  // What browsers get is bundled when the project is built: users need none of it.
  const isBundled = path.startsWith('runtime/inspector/')
  if (found.typeOnly || isBundled || dependencies.includes(found.target)) return undefined
  return 'It is not a dependency in package.json, so users would not have it.'
}
