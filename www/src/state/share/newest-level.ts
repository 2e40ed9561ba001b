/** How a new scenario file begins: with the newest level and release. */
export const HEADER = 'flotilla = 10\nrelease = "0.10.0"';
