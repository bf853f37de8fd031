import { render } from "preact";

import { selectedRun } from "./address";
import { App } from "./app";
import { Feed, feedUrl } from "./feed";
import "./style/base.css";
import "./style/bar.css";
import "./style/navigation.css";
import "./style/card.css";
import "./style/pages.css";
import "./style/tables.css";
import "./style/charts.css";
import "./style/overview.css";
import "./style/comparison.css";
import "./style/samples.css";
import "./style/forms.css";
import "./style/scenario.css";
import "./style/logs.css";
import "./style/cluster.css";
import "./style/api.css";
import "./style/narrow.css";
import "./style/print.css";

const root = document.getElementById("app");
if (root !== null) {
  const feed = new Feed(feedUrl, selectedRun());
  addEventListener("hashchange", () => feed.select(selectedRun()));
  render(<App feed={feed} />, root);
}
