/** Styles of the search and of the home page. */
export const SEARCH = `
.search { display: flex; gap: .6rem; max-width: 52rem; margin: 0 0 1.75rem; }
.search > input { flex: 1; min-width: 0; font-size: 1.125rem; padding: .6rem .9rem; }
mark { background: var(--wait-ground); color: inherit; border-radius: .15rem; box-shadow: 0 .1em 0 var(--wait); }
.searched { display: grid; grid-template-columns: minmax(0, 1fr); gap: 1rem 2.5rem; }
.searched .heading { margin-bottom: .6rem; }
.searched .heading > * { margin: 0; }
.found, .rows { list-style: none; margin: 0 0 1rem; padding: 0; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); }
.found li { padding: .8rem 1rem; overflow-wrap: break-word; }
:is(.found, .rows) li + li { border-top: 1px solid var(--line); }
.found li:focus-within { background: var(--accent-ground); }
:is(.found, .rows) a { font-weight: 600; text-decoration: none; }
:is(.found, .rows) a:hover { text-decoration: underline; }
.found a { font-size: 1.0625rem; margin-right: .3rem; }
.found p { margin: .25rem 0 0; }
.found .about { display: flex; flex-wrap: wrap; align-items: center; gap: .1rem .9rem; font-size: .875rem; color: var(--soft); }
.found .about > span { display: flex; }
.facets { display: flex; flex-wrap: wrap; align-content: start; gap: 1.25rem; font-size: .9375rem; }
.facets > div { flex: 1 1 12rem; min-width: 0; }
.facets h2 { margin: 0 .5rem .3rem; font-size: .8125rem; letter-spacing: 0; color: var(--soft); }
.facets ul { list-style: none; margin: 0; padding: 0; }
.facets a { display: flex; align-items: center; gap: .6rem; padding: .25rem .5rem; border-radius: .4rem; color: var(--ink); text-decoration: none; }
.facets a > span { flex: 1; display: flex; min-width: 0; overflow: hidden; }
.facets a:hover { background: var(--raised); }
.facets a[aria-current] { background: var(--accent-ground); font-weight: 600; }
.facets a[aria-current]::after { content: '\\D7' / ''; }
@media (min-width: 56rem) { .searched { grid-template-columns: minmax(0, 52rem) 16rem; } }
.used { max-width: 52rem; margin: 0 0 1.25rem; }
.used h2 { font-size: .9375rem; }
.used .elsewhere { display: grid; }
.used .elsewhere a { overflow-wrap: anywhere; }
.used .elsewhere small { display: block; }
.elsewhere { list-style: none; display: flex; flex-wrap: wrap; gap: .5rem; margin: 0 0 1rem; padding: 0; }
.elsewhere a { display: block; padding: .3rem .7rem; background: var(--card); border: 1px solid var(--line); border-radius: .4rem; text-decoration: none; }
.elsewhere a:hover { border-color: var(--accent); }
.syntax dl { display: grid; gap: .1rem; }
.syntax dl > div { display: grid; grid-template-columns: minmax(0, 11rem) minmax(0, 1fr); gap: 1rem; padding: .3rem 0; }
.syntax dd { margin: 0; color: var(--soft); }

/* Results take the place of the rest of the home page. */
#results:not(:empty) + .home { display: none; }
#results:has(> .syntax:first-child):has(+ .home) { display: none; }
#results:has(> .syntax:first-child) + .home { display: block; }
.columns { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 26rem), 1fr)); gap: 0 1.5rem; }
.columns > :empty { display: none; }
.rows li { display: flex; align-items: center; gap: .7rem; padding: .5rem .9rem; }
.rows p { flex: 1; min-width: 0; margin: 0; overflow-wrap: break-word; }
.rows li > small { white-space: nowrap; font-variant-numeric: tabular-nums; }
.rows .about { display: block; margin: .2rem 0 .1rem; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.cards { list-style: none; margin: 0; padding: 0; display: grid; grid-template-columns: repeat(auto-fill, minmax(min(100%, 18rem), 1fr)); gap: .75rem; }
.cards a { display: grid; grid-template-columns: auto minmax(0, 1fr); gap: .1rem .7rem; align-content: start; height: 100%; padding: .8rem .9rem; color: var(--ink); text-decoration: none; overflow-wrap: break-word; background: var(--card); border: 1px solid var(--line); border-radius: var(--radius); }
.cards a:hover { border-color: var(--accent); }
.cards small { grid-column: 2; }
.home .heading, .home .heading h2 { margin-bottom: .3rem; }
@media (max-width: 40rem) { .syntax dl > div { grid-template-columns: minmax(0, 1fr); gap: 0; } .search > input { font-size: 1rem; } }
`
