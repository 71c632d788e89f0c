/** Styles of the pages about repositories and projects. */
export const REPOSITORIES = `
/* The pages about repositories and projects. */
.heading > .kind { display: flex; flex-wrap: wrap; align-items: center; align-self: center; gap: .2rem .7rem; margin: 0 auto 0 0; color: var(--soft); font-size: .875rem; }
td > .format { align-items: baseline; }
td > .format svg { align-self: center; }
.heading > :is(h2, .actions, .orders) { margin: 0; }
/* An arrow stands at the end of tabs for as long as there are more to scroll to. */
.tabs::after { content: '\\203A' / ''; position: sticky; right: 0; flex: none; width: 2.5rem; margin-left: -2.7rem; text-align: right; font-size: 1.5rem; line-height: 2.3rem; color: var(--accent); background: linear-gradient(to right, transparent, var(--ground) 60%); pointer-events: none; opacity: 0; }
@supports (animation-timeline: scroll()) { .tabs::after { animation: more-tabs linear both; animation-timeline: scroll(nearest inline); } }
@supports not (animation-timeline: scroll()) { @media (max-width: 40rem) { .tabs { flex-wrap: wrap; } } }
@keyframes more-tabs { 0%, 90% { opacity: 1; } }
.about { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 26rem), 1fr)); gap: 0 2rem; }
.about p { margin: 0 0 .4rem; overflow-wrap: break-word; }
.sentences { list-style: none; padding: 0; max-width: 60rem; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); }
.sentences > li { display: flex; flex-wrap: wrap; align-items: center; justify-content: space-between; gap: .4rem 1rem; padding: .6rem .9rem; overflow-wrap: break-word; }
.sentences > li + li { border-top: 1px solid var(--line); }
.sentences > li > span { flex: 1 1 14rem; min-width: 0; }
.sentences strong { font-weight: 600; }
.sentences .actions { margin: 0; }
.sentences :is(button, .way) { padding: .15rem .6rem; font-size: .875rem; }
.members { width: min(100%, 30rem); }
.members .sentences { margin: 0; }
.members li { flex-wrap: nowrap; }
.members button { flex: none; }
.members li:first-child button { visibility: hidden; }
@media (scripting: none) { .members button { display: none; } }
details.change { border: 0; background: none; }
.change > summary { width: fit-content; padding: .2rem 0; color: var(--accent); }
details.change > form.fields { margin: .6rem 0 1.25rem; }
.draft { display: flex; flex-wrap: wrap; align-items: start; gap: 1rem 2.5rem; }
.draft > form.fields[method=get] { display: grid; flex: 0 1 24rem; }
.draft > form.fields[method=get] .field { width: 100%; }
.draft > form[method=get] > details.more { order: 0; }
.draft > #preview { flex: 1 1 30rem; min-width: 0; margin-top: 0; }
.tree .folder > a.access { grid-area: 1 / 3 / 2 / 4; justify-self: end; font-size: .875rem; font-weight: 400; }
.tree .folder:has(> .access) > a:not(.access) { grid-column-end: 3; }
.actions + section { margin-top: 2.25rem; }
.share { display: block; width: 100%; min-width: 7rem; height: .35rem; margin-top: .2rem; border-radius: 1rem; background: var(--raised); fill: var(--accent); }
.share.full { fill: var(--bad); }
.quota { margin: 0 0 .4rem; }
.quota .share { height: .6rem; margin-top: .4rem; }
.figures h2 { font-size: .9375rem; margin-bottom: .3rem; }
section.figures { grid-template-columns: repeat(auto-fit, minmax(min(100%, 18rem), 1fr)); margin-bottom: 1.5rem; }
.drop { display: grid; grid-template-columns: minmax(0, 1fr); justify-items: center; gap: .4rem; margin: 0 0 1rem; padding: 2.2rem 1rem; text-align: center; border: 2px dashed var(--field); border-radius: var(--radius); background: var(--card); }
.drop.over { border-color: var(--accent); background: var(--accent-ground); }
.drop label { font-weight: 600; }
.drop input[type=file] { max-width: 100%; }
form > .fields { display: flex; flex-wrap: wrap; gap: .9rem; margin: 0 0 1rem; }
form > .fields .field { display: grid; gap: .25rem; font-size: .875rem; flex: 0 1 22rem; min-width: 0; }
form > .fields .field label { font-weight: 500; }
form > .fields .field input { font-size: 1rem; width: 100%; }
form > .fields .field small { font-size: .8125rem; line-height: 1.35; }
.uploads { list-style: none; padding: 0; margin: 1rem 0; }
.uploads li { display: grid; grid-template-columns: minmax(0, 1fr) auto; gap: .15rem .9rem; align-items: center; padding: .7rem .9rem; margin: 0 0 .5rem; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); }
.uploads .name, .uploads .state { overflow-wrap: anywhere; }
.uploads .state, .uploads progress, .uploads small { grid-column: 1 / -1; }
.uploads progress { width: 100%; height: .5rem; accent-color: var(--accent); }
.choices { list-style: none; padding: 0; margin: 0 0 1.5rem; display: grid; grid-template-columns: repeat(auto-fill, minmax(min(100%, 14rem), 1fr)); gap: .75rem; }
.choices a { display: grid; gap: .15rem; height: 100%; align-content: start; padding: .8rem 1rem; color: var(--ink); text-decoration: none; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); }
.choices a:hover { border-color: var(--accent); }
.choices a[aria-current] { border-color: var(--accent); background: var(--accent-ground); }
.choices a > span { font-size: .875rem; color: var(--soft); }
.choices a[aria-current] > span { color: var(--ink); }
.pick { display: inline-block; padding: .1rem .4rem .1rem 0; vertical-align: -.15rem; }
.guide h2 { margin: 1.25rem 0 .4rem; }
.guide h2 + .note { margin: 0 0 .4rem; }
.board { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 17rem), 1fr)); gap: .9rem; align-items: start; margin: 0 0 1.5rem; }
.board > section { margin: 0; overflow-wrap: anywhere; }
.board h2 { margin-top: 0; }
.board .notice { font-size: .875rem; }
.board form.fields { margin: 1rem 0 0; }
`
