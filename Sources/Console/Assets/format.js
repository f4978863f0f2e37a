// Figures as people read them. A missing figure is "?", never 0.

const known = (format) => (value) => (Number.isFinite(value) ? format(value) : "?");
const digits = (value) => String(Number(value.toFixed(value < 10 ? 2 : value < 100 ? 1 : 0)));

function scaled(value, base, units) {
  let unit = 0;
  for (; value >= base && unit < units.length - 1; unit++) value /= base;
  return digits(value) + units[unit];
}

export const count = known((value) => scaled(value < 10 ? value : Math.round(value), 1000, ["", "K", "M", "G", "T"]));
export const bytes = known((value) => scaled(Math.round(value), 1024, [" B", " KiB", " MiB", " GiB", " TiB", " PiB"]));
export const messageRate = known((value) => `${count(value)} msg/s`);
export const byteRate = known((value) => scaled(Math.round(value), 1000, [" B/s", " kB/s", " MB/s", " GB/s"]));
export const ratio = known((value) => `${value.toFixed(1)}×`);
export const percent = known((value) => `${Math.round(value * 100)}%`);

export const seconds = known((value) => {
  if (value <= 0) return "0 s";
  if (value < 0.01) return `${digits(value * 1000)} ms`;
  if (value < 1) return `${Math.round(value * 1000)} ms`;
  if (value < 10) return `${Number(value.toFixed(1))} s`;
  const whole = Math.round(value);
  if (whole < 120) return `${whole} s`;
  if (whole < 7200) return `${Number((whole / 60).toFixed(1))} min`;
  if (whole < 172800) return `${Number((whole / 3600).toFixed(1))} h`;
  return `${Math.floor(whole / 86400)} days`;
});

export const milliseconds = known((value) => seconds(value / 1000));

// Times are in UTC, like the logs of every region. A client can set a publish time that no date can hold.
export const time = known((ms) => new Date(ms).toJSON()?.replace(/T(.*)\..*/, " $1 UTC") ?? String(ms));
export const clock = known((ms) => time(ms).slice(11, 19));

export const counted = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;
export const linkName = (from, to) => `${from} → ${to}`;
export const topicName = (name) => name.replace(/^persistent:\/\//, "");
export const sentence = (text) => text.charAt(0).toUpperCase() + text.slice(1);
export const words = (name) => sentence(name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`));
