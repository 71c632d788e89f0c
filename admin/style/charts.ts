/** Styles of charts and of panels with one figure. */
export const CHARTS = `
.green { --paint: #00875f; } .blue { --paint: #0072b2; } .orange { --paint: #d98200; } .purple { --paint: #b8558c; }
.grey { --paint: #7d848b; } .yellow { --paint: #b5a300; } .red { --paint: #b3261e; }
.pale { --paint: color-mix(in srgb, var(--good) 22%, var(--card)); }
@media (prefers-color-scheme: dark) {
  .green { --paint: #35b98f; } .blue { --paint: #56b4e9; } .orange { --paint: #e69f00; } .purple { --paint: #d98ab7; }
  .grey { --paint: #8d959d; } .yellow { --paint: #f0e442; } .red { --paint: #ff6f61; }
}
.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 22rem), 1fr)); gap: .9rem; margin: 0 0 2.25rem; }
.figures:has(+ .charts) { margin-bottom: .9rem; }
.charts .card { margin: 0; min-width: 0; }
.charts h2 { margin: 0; font-size: .9375rem; font-weight: 500; letter-spacing: 0; color: var(--soft); }
.charts .note { margin: 0; font-size: .8125rem; }
.charts .empty { margin: .8rem 0 0; }

.plot { display: grid; grid-template-columns: auto minmax(0, 1fr); column-gap: .45rem; margin: 1.1rem 0 0; font-size: .75rem; color: var(--soft); }
.plot .scale { display: flex; flex-direction: column; justify-content: space-between; margin: -.5em 0; line-height: 1; text-align: right; font-variant-numeric: tabular-nums; }
.plot svg { display: block; width: 100%; overflow: visible; }
.plot .drawing { height: 7.5rem; }
.plot .times { grid-column: 2; height: 1.2rem; fill: currentColor; }
.plot .grid, .plot .times line { stroke: var(--line); }
.plot .limit { stroke: var(--bad); stroke-width: 1.5; stroke-dasharray: 6 4; }
.plot .slot { fill: var(--ink); opacity: 0; }
.plot .slot:hover { opacity: .08; }
.lanes { row-gap: .3rem; align-items: center; margin-top: .2rem; }
.lanes > span { max-width: min(12rem, 25vw); overflow: hidden; text-overflow: ellipsis; white-space: nowrap; color: var(--ink); font-size: .8125rem; }
.plot .lane { height: 1.1rem; overflow: hidden; border-radius: .2rem; background: var(--raised); }
.bars { fill: var(--paint); }
.bars.texture-1 { mask-image: repeating-linear-gradient(45deg, #000 0 3px, #0007 3px 5px); }
.bars.texture-2 { mask-image: repeating-linear-gradient(-45deg, #000 0 1.5px, #0008 1.5px 3px); }
.plot .line { fill: none; stroke: var(--paint); stroke-width: 2.25; stroke-linecap: round; stroke-linejoin: round; vector-effect: non-scaling-stroke; }
.plot .line.dots { stroke-width: 7; }
.plot .line.texture-1 { stroke-dasharray: 6 5; }
.plot .line.texture-2 { stroke-dasharray: .1 4; }

.legend { display: flex; flex-wrap: wrap; gap: .1rem 1rem; list-style: none; margin: .4rem 0 0; padding: 0; font-size: .8125rem; }
.legend li { overflow-wrap: anywhere; }
.legend strong { font-weight: 600; font-variant-numeric: tabular-nums; }
.key { display: inline-block; width: .8rem; height: .8rem; margin-right: .4rem; vertical-align: -.1rem; border-radius: .15rem; background: var(--paint); }
.key:is(.stroke, .limit) { width: 1.1rem; height: 0; vertical-align: .2rem; border-radius: 0; border-top: 3px solid var(--paint); background: none; }
.key.stroke.texture-1 { border-top-style: dashed; }
.key.stroke.texture-2 { border-top-style: dotted; }
.key.limit { border-top: 2px dashed var(--bad); }

details.chart-figures { border: 0; margin: .3rem 0 0; background: none; font-size: .8125rem; }
details.chart-figures > summary { padding: .15rem 0; color: var(--soft); }
details.chart-figures > .scroll { margin: .4rem 0 0; max-height: 16rem; overflow: auto; }
.chart-figures :is(th, td) { padding: .3rem .6rem; font-size: .8125rem; min-width: 0; white-space: nowrap; }
.chart-figures :is(td, th + th) { text-align: right; }
.chart-figures tbody th { font-weight: 400; }

section.figures.stats { grid-template-columns: repeat(auto-fit, minmax(min(46%, 10.5rem), 1fr)); }
.stats h2 a { color: inherit; }
.stats > .is-good .value { color: var(--good); }
.stats > .is-warning { border-color: var(--wait); background: var(--wait-ground); }
.stats > .is-warning .value { color: var(--wait); }
.stats > .is-warning .value::before { content: '▲ ' / 'Warning: '; font-size: .7em; vertical-align: .15em; }
.stats > .is-danger { border-color: var(--bad); background: var(--bad-ground); }
.stats > .is-danger .value { color: var(--bad); }
.stats > .is-danger .value::before { content: '✖ ' / 'Danger: '; font-size: .7em; vertical-align: .15em; }
`
