package access

import (
	"google.golang.org/grpc/health/grpc_health_v1"
	reflectionv1 "google.golang.org/grpc/reflection/grpc_reflection_v1"
	reflectionv1alpha "google.golang.org/grpc/reflection/grpc_reflection_v1alpha"

	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// Rules returns the rule of every call. A call without a rule is refused, and a test fails.
func Rules() Table {
	var (
		reader   = Rule{Least: tlsauth.Reader}
		writer   = Rule{Least: tlsauth.Writer}
		operator = Rule{Least: tlsauth.Operator}
		// submit: operations.go says which operations chargers and staff may send.
		submit = Rule{Least: tlsauth.Writer, Chargers: true, Console: true}
		// settle: as submit, and operations.go says which operations workers may send.
		settle = Rule{Least: tlsauth.Writer, Chargers: true, Console: true, Workers: true}
		// Reads that chargers need, that the console needs, and that both need.
		charger = Rule{Least: tlsauth.Reader, Chargers: true}
		console = Rule{Least: tlsauth.Reader, Console: true}
		lookup  = Rule{Least: tlsauth.Reader, Chargers: true, Console: true}
		// status: every client finds the members by it.
		status = Rule{Least: tlsauth.Reader, Members: true, Archivers: true, Chargers: true, Console: true}
		// look: operators only, because the answer reveals much or is costly. It changes nothing.
		look = Rule{Least: tlsauth.Operator, Looks: true}
		// member: other members only. No client speaks raft, whatever its role.
		member = Rule{Least: tlsauth.Member}
		// anyone: clients of every role, and members, which ask each other for their status.
		anyone   = Rule{Least: tlsauth.Reader, Members: true, Chargers: true, Console: true}
		archiver = Rule{Least: tlsauth.Archiver, Copies: true}
	)
	return Table{
		ballastv1.MoneyService_Submit_FullMethodName:         settle,
		ballastv1.MoneyService_SubmitStream_FullMethodName:   settle,
		ballastv1.MoneyService_GetAccounts_FullMethodName:    lookup,
		ballastv1.MoneyService_ListAccounts_FullMethodName:   lookup,
		ballastv1.MoneyService_GetStatement_FullMethodName:   lookup,
		ballastv1.MoneyService_GetOperation_FullMethodName:   lookup,
		ballastv1.MoneyService_ListLedgers_FullMethodName:    lookup,
		ballastv1.MoneyService_GetHold_FullMethodName:        lookup,
		ballastv1.MoneyService_ListHolds_FullMethodName:      lookup,
		ballastv1.MoneyService_LeaseTopUps_FullMethodName:    {Least: tlsauth.Writer, Workers: true},
		ballastv1.MoneyService_GetTopUp_FullMethodName:       console,
		ballastv1.MoneyService_ListTopUps_FullMethodName:     reader,
		ballastv1.MoneyService_GetTopUpPolicy_FullMethodName: console,
		ballastv1.MoneyService_Watch_FullMethodName:          reader,
		ballastv1.MoneyService_GetPastBalance_FullMethodName: charger,

		ballastv1.PreviewService_Preview_FullMethodName: submit,

		ballastv1.SupportService_GetRefusals_FullMethodName: lookup,
		ballastv1.SupportService_FindEntries_FullMethodName: console,

		ballastv1.EntryService_GetEntry_FullMethodName: lookup,

		ballastv1.StatementService_FilterStatement_FullMethodName: lookup,

		ballastv1.CodeService_NameCode_FullMethodName:   writer,
		ballastv1.CodeService_RenameCode_FullMethodName: writer,
		ballastv1.CodeService_ListCodes_FullMethodName:  lookup,

		ballastv1.CreditService_GetGrant_FullMethodName:     lookup,
		ballastv1.CreditService_ListGrants_FullMethodName:   lookup,
		ballastv1.CreditService_GetAllowance_FullMethodName: lookup,
		ballastv1.CreditService_GetBudget_FullMethodName:    lookup,
		ballastv1.CreditService_ListChildren_FullMethodName: lookup,

		ballastv1.AllowanceService_ListAllowances_FullMethodName: lookup,

		ballastv1.RestoreService_GetPrecautions_FullMethodName: {Least: tlsauth.Operator, Looks: true, Archivers: true},
		ballastv1.RestoreService_AllowWorkers_FullMethodName:   operator,
		ballastv1.RestoreService_SetLostNumbers_FullMethodName: operator,

		ballastv1.ClockService_GetClock_FullMethodName:     lookup,
		ballastv1.ClockService_AdvanceClock_FullMethodName: operator,

		// The service lets a reader save only the sinks that it owns.
		ballastv1.SinkService_SaveSink_FullMethodName:   reader,
		ballastv1.SinkService_ListSinks_FullMethodName:  reader,
		ballastv1.SinkService_DeleteSink_FullMethodName: operator,

		// The service requires the role that the worker's kind needs.
		ballastv1.WorkerService_ReportWorker_FullMethodName: {Least: tlsauth.Reader, Archivers: true},
		ballastv1.WorkerService_ListWorkers_FullMethodName:  console,

		ballastv1.BooksService_ExportAccounts_FullMethodName: console,
		ballastv1.BooksService_ExportEntries_FullMethodName:  reader,

		ballastv1.ReportService_ExportReport_FullMethodName:   console,
		ballastv1.ReportService_ExportBalances_FullMethodName: reader,
		ballastv1.ReportService_GetUsage_FullMethodName:       lookup,

		ballastv1.RevenueService_ExportRevenue_FullMethodName: console,

		ballastv1.SpenderService_ListSpenders_FullMethodName: lookup,

		ballastv1.ReferenceService_GetReferenceTotal_FullMethodName:   lookup,
		ballastv1.ReferenceService_ListReferenceTotals_FullMethodName: lookup,

		ballastv1.CustomerService_ListHistory_FullMethodName:            lookup,
		ballastv1.CustomerService_RefundReference_FullMethodName:        submit,
		ballastv1.CustomerService_PreviewReferenceRefund_FullMethodName: submit,

		ballastv1.OperatorService_Status_FullMethodName:              status,
		ballastv1.OperatorService_GetSettings_FullMethodName:         reader,
		ballastv1.OperatorService_GetSettingsHistory_FullMethodName:  reader,
		ballastv1.OperatorService_SetSettings_FullMethodName:         operator,
		ballastv1.OperatorService_TakeSnapshot_FullMethodName:        operator,
		ballastv1.OperatorService_Bootstrap_FullMethodName:           operator,
		ballastv1.OperatorService_AddMember_FullMethodName:           operator,
		ballastv1.OperatorService_PromoteMember_FullMethodName:       operator,
		ballastv1.OperatorService_RemoveMember_FullMethodName:        operator,
		ballastv1.OperatorService_TransferLeadership_FullMethodName:  operator,
		ballastv1.OperatorService_RaiseClusterVersion_FullMethodName: operator,
		ballastv1.OperatorService_Backup_FullMethodName:              operator,
		ballastv1.OperatorService_InspectSnapshot_FullMethodName:     operator,
		ballastv1.OperatorService_MendClock_FullMethodName:           operator,
		ballastv1.OperatorService_GetAudit_FullMethodName:            look,
		ballastv1.OperatorService_Examine_FullMethodName:             look,
		// This call gives out data, as a backup does.
		ballastv1.OperatorService_CollectDebug_FullMethodName: operator,
		// Scripts are programs' own text.
		ballastv1.OperatorService_GetRedisScripts_FullMethodName: look,

		ballastv1.HistoryService_ListHistoryHoles_FullMethodName:  {Least: tlsauth.Operator, Looks: true, Members: true},
		ballastv1.HistoryService_GetHistoryLoss_FullMethodName:    look,
		ballastv1.HistoryService_FillHistory_FullMethodName:       operator,
		ballastv1.HistoryService_AcceptHistoryLoss_FullMethodName: operator,

		ballastv1.StaffService_SetDailyLimit_FullMethodName: operator,
		ballastv1.StaffService_GetDailyLimit_FullMethodName: look,

		ballastv1.ArchiveService_ReadLog_FullMethodName:      archiver,
		ballastv1.ArchiveService_ReadSnapshot_FullMethodName: archiver,

		ballastv1.TokenService_CreateToken_FullMethodName:  operator,
		ballastv1.TokenService_ConfirmToken_FullMethodName: operator,
		ballastv1.TokenService_RevokeToken_FullMethodName:  operator,
		ballastv1.TokenService_ListTokens_FullMethodName:   look,

		ballastv1.TokenRenewalService_RenewToken_FullMethodName: operator,

		raftv1.RaftService_AppendEntries_FullMethodName:         member,
		raftv1.RaftService_AppendEntriesPipeline_FullMethodName: member,
		raftv1.RaftService_RequestVote_FullMethodName:           member,
		raftv1.RaftService_RequestPreVote_FullMethodName:        member,
		raftv1.RaftService_TimeoutNow_FullMethodName:            member,
		raftv1.RaftService_InstallSnapshot_FullMethodName:       member,
		raftv1.RaftService_FetchPages_FullMethodName:            member,
		raftv1.RaftService_FetchManifest_FullMethodName:         member,
		raftv1.RaftService_FetchJournal_FullMethodName:          member,
		raftv1.RaftService_ConfirmTerm_FullMethodName:           member,
		raftv1.RaftService_Checkpoints_FullMethodName:           member,
		raftv1.RaftService_Census_FullMethodName:                member,
		raftv1.RaftService_SearchHistory_FullMethodName:         member,

		raftv1.FitnessService_CheckFitness_FullMethodName: member,

		raftv1.FormingService_Describe_FullMethodName: member,
		raftv1.FormingService_Join_FullMethodName:     member,

		raftv1.SessionService_OpenSession_FullMethodName: member,
		raftv1.SessionService_EndSession_FullMethodName:  member,

		raftv1.LinkService_TakeLink_FullMethodName: member,

		grpc_health_v1.Health_Check_FullMethodName: {Public: true}, // load balancers and kubelets have no certificate
		grpc_health_v1.Health_List_FullMethodName:  anyone,
		grpc_health_v1.Health_Watch_FullMethodName: anyone,

		reflectionv1.ServerReflection_ServerReflectionInfo_FullMethodName:      charger,
		reflectionv1alpha.ServerReflection_ServerReflectionInfo_FullMethodName: charger,
	}
}
