<script lang="ts">
import { capitalize, numberWord } from '../../drawing/format';
import {
  directionsOf,
  isBetweenSites,
  isCut,
  isSameLink,
  linkName,
  siteOf,
} from '../../drawing/links';
import type { LinkEnds, LinkValues, StageNetwork } from '../../engine/core';
import { setCut } from '../../state/commands/cluster';
/**
 * The card of a link between two servers, or of a connection between two sites: its delay,
 * bandwidth and loss.
 */
import { getPage } from '../../state/context';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import LinkField from './LinkField.svelte';

let { ends, network }: { ends: LinkEnds; network: StageNetwork } = $props();
const page = getPage();
const { session } = page;
const { shown, actions, feedback } = session;

const UNLIMITED = Number.POSITIVE_INFINITY;
/** The steps of the three sliders, in microseconds, bits per second, and parts per million. */
const DELAYS = [0, 1, 2, 5, 10, 20, 30, 45, 60, 80, 100, 150, 200, 300, 500].map(
  (ms) => ms * 1_000,
);
const BANDWIDTHS = [0.064, 0.256, 1, 2, 4, 8, 20, 50, 100, 1_000, UNLIMITED].map(
  (mega) => mega * 1e6,
);
const LOSSES = [0, 0.1, 0.5, 1, 2, 5, 10, 20, 30, 50, 100].map((percent) => percent * 10_000);

const find = (wanted: LinkEnds) => network.links.find((link) => isSameLink(link.ends, wanted));
const link = $derived(find(ends));
/** The connection between sites that this link runs through, if any. */
const connection = $derived.by(() => {
  if (isBetweenSites(ends)) return undefined;
  const [from = '', to = ''] = [ends.from, ends.to].map((id) => siteOf(network, id));
  return find({ from, to });
});
/**
 * Returns the value in effect: the link's own, or else its connection's, or else the network's
 * default.
 */
const effective = <K extends keyof LinkValues>(name: K): LinkValues[K] =>
  link?.own[name] ?? connection?.own[name] ?? network.usual[name];
const bandwidth = $derived(effective('bandwidth') ?? UNLIMITED);
const loss = $derived(effective('lossPpm') ?? 0);
const directions = $derived(directionsOf(ends, network));
const cuts = $derived(directions.filter((direction) => isCut(shown.cuts, direction)).length);
const about = $derived.by(() => {
  if (!isBetweenSites(ends))
    return connection && `What you leave empty is as between ${linkName(connection.ends)}.`;
  if (directions.length <= 2) return 'One link uses this connection.';
  return `${capitalize(numberWord(directions.length / 2))} links share this connection.`;
});

function bandwidthText(bits: number): string {
  if (bits === UNLIMITED) return 'unlimited';
  if (bits >= 1e9) return `${bits / 1e9} Gbit/s`;
  return bits >= 1e6 ? `${bits / 1e6} Mbit/s` : `${bits / 1e3} kbit/s`;
}
const lossText = (ppm: number): string => `${ppm / 10_000}%`;
const withUnit = (text: string, unit: string): string =>
  /^[\d.]+$/.test(text) ? `${text} ${unit}` : text;

interface Fields {
  latency?: string | undefined;
  bandwidth?: string | undefined;
  loss_ppm?: string | undefined;
}
/** Changes some values of the link and keeps the others. Returns the core's refusal, if any. */
async function set(change: Fields): Promise<string | undefined> {
  const { latency, bandwidth: bits, lossPpm } = link?.own ?? {};
  const merged = { latency, bandwidth: bits && `${bits} bit/s`, loss_ppm: lossPpm, ...change };
  const fields = Object.fromEntries(
    Object.entries(merged).filter(([, value]) => value != null && value !== ''),
  );
  const isDone = await actions.act(
    isBetweenSites(ends)
      ? { do: 'set_connection', ...ends, ...fields }
      : { do: 'set_link', ...ends, ...fields },
  );
  const refusal = isDone ? undefined : feedback.problem?.text;
  feedback.problem = undefined;
  return refusal;
}

async function setLoss(text: string): Promise<string | undefined> {
  const refusal = await set({ loss_ppm: withUnit(text, '%') });
  // The core's refusal states the limits in millionths, but this field takes percent, so it is
  // reworded.
  return refusal?.includes('loss_ppm') ? 'Type a percentage from 0 to 100, such as 5%.' : refusal;
}
</script>

<PanelHeader title={linkName(ends)} />
<PanelBody label="{isBetweenSites(ends) ? 'Connection' : 'Link'} between {linkName(ends)}">
  {#if shown.isObserved}
    <p class="soft">This recording only shows the messages that arrived.</p>
  {:else if shown.isReplay}
    <p class="soft">This is a recording. Continue as a simulation to change a link.</p>
  {:else if directions.length === 0 || directions.some(({ from }) => from > shown.nodes.length)}
    <p class="soft">It doesn't exist at this moment.</p>
  {:else}
    {#if about}
      <p class="soft small">{about}</p>
    {/if}
    <div class="fields">
      <LinkField
        name="Delay, each way"
        text={effective('latency') ?? ''}
        value={effective('delay') ?? 0}
        steps={DELAYS}
        textOf={(us) => `${us / 1_000} ms`}
        apply={(text) => set({ latency: withUnit(text, 'ms') })}
      />
      <LinkField
        name="Bandwidth"
        text={bandwidthText(bandwidth)}
        value={bandwidth}
        steps={BANDWIDTHS}
        textOf={bandwidthText}
        apply={(text) =>
          set({ bandwidth: text === 'unlimited' ? undefined : withUnit(text, 'Mbit/s') })}
      />
      <LinkField
        name="Lost messages"
        text={lossText(loss)}
        value={loss}
        steps={LOSSES}
        textOf={lossText}
        apply={setLoss}
      />
    </div>
    {#if link?.isOneWay}
      <p class="soft small">The way back has other values. A change sets both ways.</p>
    {/if}
    <div class="row">
      <button class="quiet" onclick={() => setCut(session, ends, cuts === 0)}>
        {cuts === 0 ? 'Cut' : 'Heal'}
      </button>
      {#if page.commands.isOffered('compare-settings')}
        <button class="quiet" onclick={() => page.compare.openLink(ends)}>
          Compare with other values…
        </button>
      {/if}
    </div>
    {#if link?.usage}
      <p class="soft small num" data-usage>{link.usage}</p>
    {/if}
  {/if}
</PanelBody>

<style>
.fields {
  display: grid;
  gap: 8px;
}
button {
  font-size: 14px;
}
</style>
