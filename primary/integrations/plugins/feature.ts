/** Plugins: administrators' own code, which runs in a sandbox. */

import { warning } from '../../../protocol/process/doctor/examine.js'
import { AT_THE_END, hashOf } from '../../database/feature-state.js'
import { feature } from '../../feature.js'
import { type OpenPluginsParts, openPlugins } from './open.js'
import { pluginFactsEndpoint } from './plugin-facts.endpoints.js'
import { pluginEndpoints } from './plugins.endpoints.js'

export const pluginsFeature = feature({
  open: async (parts: OpenPluginsParts) => ({ plugins: await openPlugins(parts) }),
  endpoints: [pluginEndpoints, pluginFactsEndpoint],
  configuration: () => import('./configuration.js'),
  observe: ({ plugins }, metrics) =>
    metrics.gauge('cairn_plugins_failing', 'Plugins whose last run failed.', () => plugins.runtime.failing),
  checks: ({ plugins }) => ({
    plugins: () =>
      plugins.installed
        .list()
        .filter(({ name }) => plugins.runtime.failureOf(name) !== undefined)
        .map(({ name }) =>
          warning(`Plugin ${name} fails`, 'Read its log; repair or disable it', `/admin/plugins/${name}`),
        ),
  }),
  state: {
    tables: {
      plugin: { is: 'carried', parcel: 'plugin', by: 'name', reset: AT_THE_END },
      plugin_value: {
        is: 'carried',
        parcel: 'plugin-value',
        by: hashOf(`plugin || '/' || key`),
        where: 'plugin in (select name from plugin)',
      },
      plugin_log: { is: 'lost', as: 'waiting jobs, and the logs of jobs and plugins' },
    },
  },
})
