package machine

// Numbers of WASI errors.
const (
	eACCES        = 2
	eADDRINUSE    = 3
	eADDRNOTAVAIL = 4
	eAGAIN        = 6
	eBADF         = 8
	eBUSY         = 10
	eCONNREFUSED  = 14
	eCONNRESET    = 15
	eDESTADDRREQ  = 17
	eEXIST        = 20
	eFBIG         = 22
	eHOSTUNREACH  = 23
	eINVAL        = 28
	eIO           = 29
	eISDIR        = 31
	eLOOP         = 32
	eMSGSIZE      = 35
	eNAMETOOLONG  = 37
	eNETUNREACH   = 40
	eNODEV        = 43
	eNOENT        = 44
	eNOPROTOOPT   = 50
	eNOSPC        = 51
	eNOSYS        = 52
	eNOTCONN      = 53
	eNOTDIR       = 54
	eNOTEMPTY     = 55
	eNOTSOCK      = 57
	ePERM         = 63
	ePIPE         = 64
	eROFS         = 69
	eSPIPE        = 70
	eSRCH         = 71
	eTIMEDOUT     = 73
)
