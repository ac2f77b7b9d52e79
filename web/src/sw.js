// The service worker. It only shows notifications: it has no cache and handles no requests.
/// <reference lib="webworker" />
import { noticeOf } from "./notice.js";

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self));
/** The build replaces this with the icon's URL. */
const icon = "{{asset launcher}}";

worker.addEventListener("install", () => worker.skipWaiting());

worker.addEventListener("push", (event) => {
  const { title, ...notice } = noticeOf(event.data?.text() ?? "", Date.now());
  const options = { ...notice, icon, renotify: true }; // a replacement is otherwise silent
  event.waitUntil(worker.registration.showNotification(title, options));
});

worker.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(showPage());
});

async function showPage() {
  const { scope } = worker.registration;
  const windows = await worker.clients.matchAll({ type: "window", includeUncontrolled: true });
  const page = windows.find(({ url }) => url.split(/[?#]/)[0] === scope);
  await (page ? page.focus() : worker.clients.openWindow(scope));
}
