/** A primary and a node with mirrors of stand-ins, for the tests of download sites. */
import { after, before } from 'node:test'
import { type TestFleet, testFleet } from '../../../support/fleet.js'
import { type SiteStandIn, siteStandIn } from './stand-in.js'

export interface SiteMirror {
  key: string
  site: SiteStandIn
  /** Asks the node. Redirects are not followed. */
  get(path: string, headers?: Record<string, string>): Promise<Response>
  /** The status and the text of a reply, at the node or else at the primary. */
  read(path: string, at?: 'primary'): Promise<string>
  update(fields: object): Promise<void>
}

export class SiteMirrors {
  fleet!: TestFleet
  readonly #sites: SiteStandIn[] = []
  #made = 0

  /** Call it inside `describe`. */
  constructor() {
    before(async () => {
      this.fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    })
    after(async () => {
      await this.fleet.close()
      for (const site of this.#sites) await site.close()
    })
  }

  async site(): Promise<SiteStandIn> {
    const site = await siteStandIn()
    this.#sites.push(site)
    return site
  }

  /** A public remote repository that asks its upstream for each request. */
  async mirror(settings: object, fields: object = {}, given?: SiteStandIn): Promise<SiteMirror> {
    const site = given ?? (await this.site())
    return this.repository(
      { repo_type: 'remote', upstream_url: site.url, metadata_ttl_seconds: 0, settings, ...fields },
      site,
    )
  }

  async repository(fields: object, site: SiteStandIn): Promise<SiteMirror> {
    const { fleet } = this
    const key = `site-${++this.#made}`
    await fleet.api('POST', '/api/v1/repositories', { key, format: 'generic', is_public: true, ...fields })
    await fleet.settled()
    const get = (path: string, headers = {}, url = fleet.nodeUrls[0]) =>
      fetch(`${url}/repository/${key}/${path}`, { headers, redirect: 'manual' })
    return {
      key,
      site,
      get,
      read: async (path, at) => {
        const reply = await get(path, {}, at && fleet.primaryUrl)
        return `${reply.status} ${await reply.text()}`
      },
      update: async (changed) => {
        await fleet.api('PATCH', `/api/v1/repositories/${key}`, changed)
        await fleet.settled()
      },
    }
  }
}
