<script lang="ts">
/**
 * The handle of a sheet, which is a panel at the bottom of a phone. A press or a drag upwards
 * enlarges the sheet; a drag downwards makes it small again, and closes a small one.
 */

interface Props {
  tall: boolean;
  onclose?: () => void;
}
let { tall = $bindable(), onclose }: Props = $props();

/** A shorter drag is a press, in pixels. */
const MIN_DRAG = 24;
let pressedAt = 0;
let dragged = false;

function onpointerup(event: PointerEvent): void {
  const by = event.clientY - pressedAt;
  dragged = Math.abs(by) >= MIN_DRAG;
  if (!dragged) return;
  if (by > 0 && !tall) onclose?.();
  tall = by < 0;
}
</script>

<button
  aria-label={tall ? 'Make smaller' : 'Enlarge'}
  onpointerdown={(event) => {
    pressedAt = event.clientY;
    event.currentTarget.setPointerCapture(event.pointerId);
  }}
  {onpointerup}
  onclick={() => {
    if (!dragged) tall = !tall;
    dragged = false;
  }}
></button>

<style>
button {
  display: none;
}
:global(.sheets) button {
  position: absolute;
  top: 0;
  left: 50%;
  z-index: 1;
  display: block;
  width: 112px;
  height: 44px;
  translate: -50%;
  background: none !important;
  touch-action: none;
}
button::before {
  content: "";
  position: absolute;
  top: 7px;
  left: 38px;
  width: 36px;
  height: 4px;
  border-radius: 2px;
  background: var(--line);
}
</style>
