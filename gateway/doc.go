// Package gateway is the public name of the edge that clients meet. It holds only aliases.
// The implementation and its documentation are under internal/gateway: socket (WebSockets),
// httpapi (the HTTP API), admin (the admin port), edge (what those share) and ports (what
// they need from the rest of a node).
package gateway

import (
	"log/slog"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
)

type (
	AdminConfig    = admin.AdminConfig
	HistoryStats   = admin.HistoryStats
	LiveStats      = admin.LiveStats
	NodeStats      = admin.NodeStats
	ProcessStats   = admin.ProcessStats
	Queue          = admin.Queue
	QueueStats     = admin.QueueStats
	Refused        = admin.Refused
	SampledStates  = admin.SampledStates
	SeriesStats    = admin.SeriesStats
	Stats          = admin.Stats
	StatsBody      = admin.StatsBody
	StatsConfig    = admin.StatsConfig
	Auth           = edge.Auth
	AuthConfig     = edge.AuthConfig
	Claims         = edge.Claims
	Origins        = edge.Origins
	Problem        = edge.Problem
	Proxies        = edge.Proxies
	CardBody       = httpapi.CardBody
	CardChangeBody = httpapi.CardChangeBody
	FixBody        = httpapi.FixBody
	FriendBody     = httpapi.FriendBody
	FriendsBody    = httpapi.FriendsBody
	HTTPConfig     = httpapi.HTTPConfig
	HTTPPorts      = httpapi.HTTPPorts
	HistoryBody    = httpapi.HistoryBody
	HistoryParams  = httpapi.HistoryParams
	InviteBody     = httpapi.InviteBody
	InvitedBody    = httpapi.InvitedBody
	MeBody         = httpapi.MeBody
	MyDeviceBody   = httpapi.MyDeviceBody
	MyFriendBody   = httpapi.MyFriendBody
	NearBody       = httpapi.NearBody
	NearbyBody     = httpapi.NearbyBody
	PersonBody     = httpapi.PersonBody
	PinBody        = httpapi.PinBody
	PutBody        = httpapi.PutBody
	ReadyBody      = httpapi.ReadyBody
	RefusedBody    = httpapi.RefusedBody
	ReportBody     = httpapi.ReportBody
	ReportedBody   = httpapi.ReportedBody
	RoomBody       = httpapi.RoomBody
	RoomPath       = httpapi.RoomPath
	RoomPutBody    = httpapi.RoomPutBody
	RoomsBody      = httpapi.RoomsBody
	RowBody        = httpapi.RowBody
	ShareBody      = httpapi.ShareBody
	StatusBody     = httpapi.StatusBody
	StrangerBody   = httpapi.StrangerBody
	StrangersBody  = httpapi.StrangersBody
	UserBody       = httpapi.UserBody
	UserPath       = httpapi.UserPath
	Accounts       = ports.Accounts
	Cluster        = ports.Cluster
	ClusterInfo    = ports.ClusterInfo
	DeviceLook     = ports.DeviceLook
	FriendInfo     = ports.FriendInfo
	FriendLook     = ports.FriendLook
	FriendOp       = ports.FriendOp
	Guest          = ports.Guest
	Histories      = ports.Histories
	HistoryQuery   = ports.HistoryQuery
	HistoryRow     = ports.HistoryRow
	Inspector      = ports.Inspector
	InstanceInfo   = ports.InstanceInfo
	LeaseInfo      = ports.LeaseInfo
	LinkInfo       = ports.LinkInfo
	Live           = ports.Live
	Me             = ports.Me
	Member         = ports.Member
	MyFriend       = ports.MyFriend
	Operator       = ports.Operator
	Readiness      = ports.Readiness
	ReaperInfo     = ports.ReaperInfo
	RoomCall       = ports.RoomCall
	RoomDone       = ports.RoomDone
	RoomInfo       = ports.RoomInfo
	RoomInvite     = ports.RoomInvite
	RoomKeeper     = ports.RoomKeeper
	RoomPut        = ports.RoomPut
	Rooms          = ports.Rooms
	Sample         = ports.Sample
	Self           = ports.Self
	Status         = ports.Status
	Strangers      = ports.Strangers
	UserInfo       = ports.UserInfo
	UserLook       = ports.UserLook
	Views          = ports.Views
	Webhooks       = ports.Webhooks
	Conn           = socket.Conn
	ConnLook       = socket.ConnLook
	DeviceBody     = socket.DeviceBody
	Hub            = socket.Hub
	SocketConfig   = socket.SocketConfig
	SocketPorts    = socket.SocketPorts
	Sockets        = socket.Sockets
	StandingBody   = socket.StandingBody
	StandingsBody  = socket.StandingsBody
	TraceBody      = socket.TraceBody
	TraceNote      = socket.TraceNote
	Waiter         = socket.Waiter
)

const (
	MaxTokenBytes   = edge.MaxTokenBytes
	MinAPIKey       = edge.MinAPIKey
	MinSecret       = edge.MinSecret
	APIVersion      = httpapi.APIVersion
	InstanceHeader  = httpapi.InstanceHeader
	Fenced          = ports.Fenced
	GuestToken      = ports.GuestToken
	MostFriendLooks = ports.MostFriendLooks
	OpAccept        = ports.OpAccept
	OpBlock         = ports.OpBlock
	OpDecline       = ports.OpDecline
	OpRemove        = ports.OpRemove
	OpRequest       = ports.OpRequest
	OpUnblock       = ports.OpUnblock
	StoreFull       = ports.StoreFull
	FileReserve     = socket.FileReserve
	MinRadius       = socket.MinRadius
	Subprotocol     = socket.Subprotocol
)

var (
	ErrExpired      = edge.ErrExpired
	ErrUnauthorized = edge.ErrUnauthorized
	ErrBadCursor    = ports.ErrBadCursor
	ErrConflict     = ports.ErrConflict
	ErrForbidden    = ports.ErrForbidden
	ErrInvite       = ports.ErrInvite
	ErrNoOwner      = ports.ErrNoOwner
	ErrNoRooms      = ports.ErrNoRooms
	ErrNoStrangers  = ports.ErrNoStrangers
	ErrNotFound     = ports.ErrNotFound
	ErrNotInRoom    = ports.ErrNotInRoom
	ErrPast         = ports.ErrPast
	ErrRoomFull     = ports.ErrRoomFull
	ErrRoomTaken    = ports.ErrRoomTaken
	ErrSelf         = ports.ErrSelf
	ErrTooLate      = ports.ErrTooLate
	ErrTooMany      = ports.ErrTooMany
	ErrTooOften     = ports.ErrTooOften
	ErrUnavailable  = ports.ErrUnavailable
	ErrLost         = socket.ErrLost
)

// DefaultHTTPConfig calls [httpapi.DefaultHTTPConfig].
func DefaultHTTPConfig() HTTPConfig { return httpapi.DefaultHTTPConfig() }

// DefaultSocketConfig calls [socket.DefaultSocketConfig].
func DefaultSocketConfig() SocketConfig { return socket.DefaultSocketConfig() }

// NewAdminHandler calls [admin.NewAdminHandler].
func NewAdminHandler(cfg AdminConfig, cluster Cluster, gatherer prometheus.Gatherer, log *slog.Logger, reg prometheus.Registerer) http.Handler {
	return admin.NewAdminHandler(cfg, cluster, gatherer, log, reg)
}

// NewAuth calls [edge.NewAuth].
func NewAuth(cfg AuthConfig) (*Auth, error) { return edge.NewAuth(cfg) }

// NewHub calls [socket.NewHub].
func NewHub(cfg SocketConfig, reg prometheus.Registerer, log *slog.Logger) (*Hub, error) {
	return socket.NewHub(cfg, reg, log)
}

// NewOrigins calls [edge.NewOrigins].
func NewOrigins(list []string, loopback bool) Origins { return edge.NewOrigins(list, loopback) }

// NewPublicHandler calls [httpapi.NewPublicHandler].
func NewPublicHandler(cfg HTTPConfig, p HTTPPorts, auth *Auth, sockets http.Handler, log *slog.Logger, reg prometheus.Registerer) http.Handler {
	return httpapi.NewPublicHandler(cfg, p, auth, sockets, log, reg)
}

// NewServer calls [edge.NewServer].
func NewServer(h http.Handler, log *slog.Logger) *http.Server { return edge.NewServer(h, log) }

// NewSockets calls [socket.NewSockets].
func NewSockets(hub *Hub, p SocketPorts, auth *Auth) *Sockets { return socket.NewSockets(hub, p, auth) }

// ParseProxies calls [edge.ParseProxies].
func ParseProxies(list []string) (Proxies, error) { return edge.ParseProxies(list) }

// StartStats calls [admin.StartStats].
func StartStats(cfg StatsConfig, from prometheus.Gatherer, log *slog.Logger) *Stats {
	return admin.StartStats(cfg, from, log)
}
