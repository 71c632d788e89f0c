/** The primary's small client, which this node keeps for the laptops of its office. */
import { nodeFeature } from '../feature.js'
import { KeptClient, type KeptClientNeeds } from './kept-client.js'

export const clientPackageFeature = nodeFeature({
  open: async (parts: KeptClientNeeds) => {
    const clientPackages = new KeptClient(parts)
    await clientPackages.load()
    parts.life.onClose(() => clientPackages.idle())
    return { clientPackages }
  },
})
