<script lang="ts">
import { formatDuration, formatTime } from '../../drawing/format';
/** The table that the view Requests shows in place of its chart, after a click on As a list. */
import { type LabeledRequest, outcomeText } from '../../drawing/request-chart';

interface Props {
  operations: readonly LabeledRequest[];
  /** The ids of the requests whose answers contradict each other. */
  members: ReadonlySet<number>;
  why: string | undefined;
  onpick: (request: LabeledRequest) => void;
}
let { operations, members, why, onpick }: Props = $props();

let slowestFirst = $state(false);
const latencyOf = ({ began, ended }: LabeledRequest): number =>
  (ended ?? Number.MAX_SAFE_INTEGER) - began;
const rows = $derived(
  slowestFirst ? operations.toSorted((a, b) => latencyOf(b) - latencyOf(a)) : operations,
);
</script>

<!-- A long list is scrolled, by keyboard too. -->
<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div role="region" aria-label="List of requests" tabindex="0">
  {#if why}
    <p class="bad">{why}</p>
  {/if}
  <table class="numbers">
    <thead>
      <tr>
        <th scope="col">Client</th>
        <th scope="col">Request</th>
        <th scope="col">Time</th>
        <th scope="col" aria-sort={slowestFirst ? 'descending' : undefined}>
          <button class="link" onclick={() => (slowestFirst = !slowestFirst)}>Duration</button>
        </th>
        <th scope="col">Answer</th>
        <th scope="col">Order</th>
      </tr>
    </thead>
    <tbody>
      {#each rows as request (request.id)}
        <tr class={{ member: members.has(request.id) }}>
          <td>c{request.client}</td>
          <td translate="no">
            <button class="link" onclick={() => onpick(request)}>{request.text}</button>
          </td>
          <td class="num">{formatTime(request.began)}</td>
          <td class="num">{request.ended == null ? '–' : formatDuration(latencyOf(request))}</td>
          <td translate={request.answer == null ? 'yes' : 'no'}>
            {request.answer ?? outcomeText(request)}
          </td>
          <td>{request.place ?? '–'}</td>
        </tr>
      {/each}
    </tbody>
  </table>
</div>

<style>
div {
  grid-area: 2 / 1 / 4 / -1;
  padding: 0 40px;
  overflow: auto;
}
th,
.num {
  white-space: nowrap;
}
td .link {
  text-align: left;
  white-space: pre-wrap;
}
.member td {
  color: var(--bad);
  font-weight: 600;
}
@media (max-width: 699px) {
  div {
    padding: 0 12px;
  }
}
</style>
