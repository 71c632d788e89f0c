/** Says which of the four ways to log a program in is right for what. */
import { type Content, html } from '../../html.js'
import { adminPath, type PageContext } from '../page.js'

export function credentialGuide({ audits }: Pick<PageContext, 'audits'>): Content {
  const trusted = audits ? html`<a href="${adminPath`/trust-rules`}">Trusted CI</a>` : 'Trusted CI'
  const ways: [purpose: string, way: Content][] = [
    [
      'Your own computer',
      html`<code>cairn connect</code> gives your <a href="${adminPath`/machines`}">machine</a> its tokens. The tab Connect of a <a href="/browse">repository</a> has the lines to paste.`,
    ],
    ['GitHub Actions, GitLab CI', html`With ${trusted}, which an administrator sets up, jobs need no stored secret.`],
    [
      'Other CI of a team',
      html`A service account of the team’s <a href="${adminPath`/projects`}">project</a> has tokens that stay when people leave.`,
    ],
    [
      'Your own scripts and CI',
      html`A <a href="${adminPath`/tokens?new=yes`}">token</a> acts in your name, and never has more rights than you.`,
    ],
  ]
  return html`<section><h2>Which is right for what</h2><dl class="credentials">${ways.map(([purpose, way]) => html`<div class="card"><dt>${purpose}</dt><dd>${way}</dd></div>`)}</dl></section>`
}
