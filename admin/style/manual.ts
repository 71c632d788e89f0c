/** The manual. Its text looks like a README; the contents stand beside it, or below it on narrow screens. */
export const MANUAL = `
.manual { display: grid; grid-template-columns: minmax(0, 1fr); gap: 1rem 2rem; max-width: 74rem; margin: 0 auto; }
:is(.manual, .manual-contents) > form { display: flex; gap: .4rem; max-width: 32rem; }
:is(.manual, .manual-contents) > form input { flex: 1; min-width: 0; }
.manual .readme { margin-bottom: 1rem; line-height: 1.6; }
.manual .readme li { margin-bottom: .3rem; }
.manual .readme :is(td, th) { padding: .45rem .7rem; }
.manual .readme td code { white-space: normal; }
.manual :target { scroll-margin-top: 1rem; color: var(--accent); }
.manual .contents { font-size: .9375rem; }
.manual .contents details { margin: 0; border: 0; background: none; }
.manual .contents summary { padding: .3rem .2rem; font-weight: 600; }
.manual .contents ul { margin: 0 0 .5rem .6rem; padding: 0; list-style: none; }
.manual .contents a { display: block; padding: .2rem .7rem; border-radius: .4rem; color: inherit; text-decoration: none; }
.manual .contents a:hover { background: var(--raised); }
.manual .contents a[aria-current] { background: var(--accent-ground); color: var(--accent); font-weight: 600; }
.neighbours { display: flex; gap: 1rem; }
.neighbours a { padding: .5rem .9rem; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); text-decoration: none; }
.neighbours small { display: block; }
.neighbours [rel=next] { margin-left: auto; text-align: right; }
.hits { padding: 0; list-style: none; overflow-wrap: anywhere; }
.hits a { font-weight: 600; }
.hits p { color: var(--soft); font-size: .9375rem; }
.hits mark { background: var(--wait-ground); color: var(--ink); }
.manual-contents { max-width: 74rem; margin: 0 auto; }
.chapters { columns: 15rem; margin-top: 2rem; }
.chapters section { break-inside: avoid; margin-bottom: 1.75rem; }
.chapters ul { padding: 0; list-style: none; }
.chapters a { display: inline-block; padding: .15rem 0; }
@media (min-width: 56rem) {
  .manual { grid-template: auto 1fr / 17rem minmax(0, 1fr); }
  .manual > .text { grid-area: 1 / 2 / span 2; }
}
`
