import {
  ArrowDown,
  ArrowLeftRight,
  ArrowUp,
  BookOpen,
  Braces,
  ChevronLeft,
  ChevronRight,
  Columns3,
  Copy,
  Download,
  Eraser,
  Funnel,
  LayoutDashboard,
  LogIn,
  LogOut,
  Pause,
  Pencil,
  Play,
  Plug,
  Plus,
  Radio,
  RotateCcw,
  Rows3,
  Scale,
  Search,
  Send,
  Server,
  ShieldCheck,
  TextWrap,
  Trash,
  Users,
  X,
} from 'lucide';
import { h, type JSX } from 'preact';

/** The icons by their meaning, so that the same action looks the same on every page. */
const icons = {
  overview: LayoutDashboard,
  topics: Rows3,
  schemas: Braces,
  groups: Users,
  transactions: ArrowLeftRight,
  clients: Plug,
  cluster: Server,
  access: ShieldCheck,
  docs: BookOpen,
  add: Plus,
  balance: Scale,
  close: X,
  columns: Columns3,
  copy: Copy,
  delete: Trash,
  download: Download,
  edit: Pencil,
  empty: Eraser,
  filter: Funnel,
  live: Radio,
  login: LogIn,
  logout: LogOut,
  pause: Pause,
  play: Play,
  reset: RotateCcw,
  search: Search,
  send: Send,
  wrap: TextWrap,
  ascending: ArrowUp,
  descending: ArrowDown,
  left: ChevronLeft,
  right: ChevronRight,
};

export type IconName = keyof typeof icons;

/** An icon in the color of the text. Screen readers skip it, so a button without text needs an `aria-label`. */
export function Icon({ name }: { name: IconName }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      {icons[name].map(([tag, attributes]) => h(tag, attributes))}
    </svg>
  );
}
