/** The links that choose how far back the charts of a page look. The choice is the parameter `period` of the page. */
import { type Html, html } from '../html.js'

export type PeriodChoices<Period extends string> = readonly (readonly [period: Period, title: string])[]

/** The choices for figures that are kept by the day. */
export const DAILY_PERIODS = [
  ['7', '7 days'],
  ['30', '30 days'],
  ['90', '90 days'],
] as const

export function chosenPeriod<Period extends string>(
  choices: PeriodChoices<Period>,
  query: URLSearchParams,
  otherwise: NoInfer<Period>,
): Period {
  return choices.find(([period]) => period === query.get('period'))?.[0] ?? otherwise
}

/** The links keep the other parameters of the page. */
export function periodLinks<Period extends string>(
  choices: PeriodChoices<Period>,
  chosen: NoInfer<Period>,
  { path, query }: { path: string; query: URLSearchParams },
): Html {
  const links = choices.map(([period, title]) => {
    const changed = new URLSearchParams(query)
    changed.set('period', period)
    return html`<a href="${path}?${changed.toString()}"${period === chosen && html` aria-current="true"`}>${title}</a>`
  })
  return html`<nav class="orders" aria-label="Period">${links}</nav>`
}
