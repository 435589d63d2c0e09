/** What `app/later-pages.tsx` fetches as one piece. Nothing that the first page loads may import these. */
export { BeginPage, StepPage } from './begin/begin-page.tsx'
export { RanPage } from './audit/ran-page.tsx'
export { KeysPage } from './keys/keys-page.tsx'
export { CatalogPage, OfferPage } from './catalog/catalog-pages.tsx'
export { DependenciesPage } from './dependencies/dependencies-page.tsx'
export { DeploymentPage } from './deployments/deployment-page.tsx'
export { DeploymentsPage } from './deployments/deployments-page.tsx'
export { SourcePage, SourcesPage } from './sources/sources-pages.tsx'
