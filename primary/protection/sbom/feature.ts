/** SBOMs of versions, images and repositories. */

import { feature } from '../../feature.js'
import { sbomEndpoints } from './sbom.endpoints.js'

export const sbomFeature = feature({ endpoints: [sbomEndpoints] })
