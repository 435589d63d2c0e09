/** The `konorkestra/openfeature` package, which exposes a group's keys as OpenFeature flags. */
export { type FlagSource, KonorProvider } from './konor-provider.ts'
