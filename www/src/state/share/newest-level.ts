/** How a new scenario file begins: with the newest level and release. */
export const HEADER = 'flotilla = 9\nrelease = "0.9.0"';
