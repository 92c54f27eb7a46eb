// The theme follows the system until the user chooses the other one.
import { useState } from "react";

const KEY = "writ-theme";
const systemDark = matchMedia("(prefers-color-scheme: dark)");

export function applyStoredTheme(): void {
  try {
    const stored = localStorage.getItem(KEY);
    if (stored) document.documentElement.dataset.theme = stored;
  } catch {
    // The browser blocks storage, so no choice was saved.
  }
}

function isDark(): boolean {
  const chosen = document.documentElement.dataset.theme;
  return chosen ? chosen === "dark" : systemDark.matches;
}

export function useTheme(): { dark: boolean; toggle: () => void } {
  const [dark, setDark] = useState(isDark);
  const toggle = () => {
    const next = !isDark();
    const theme = next ? "dark" : "light";
    document.documentElement.dataset.theme = theme;
    setDark(next);
    try {
      if (next === systemDark.matches) localStorage.removeItem(KEY);
      else localStorage.setItem(KEY, theme);
    } catch {
      // The choice lasts until the page is loaded again.
    }
  };
  return { dark, toggle };
}
